"""The parts of a bootstrap with which Envoy connects to an agent's gRPC port."""

PLAIN, TLS = 8502, 8503
URL = "type.googleapis.com/envoy.extensions."


def at(address, port):
    return {"address": {"socket_address": {"address": address, "port_value": port}}}


def servers_cluster(addresses, port, source, ca):
    """Envoy uses the first of these servers that accepts connections."""
    options = "upstreams.http.v3.HttpProtocolOptions"
    http2 = {"@type": URL + options, "explicit_http_config": {"http2_protocol_options": {}}}
    levels = [
        {"priority": n, "lb_endpoints": [{"endpoint": at(address, port)}]}
        for n, address in enumerate(addresses)
    ]
    cluster = {
        "name": "consul-dataplane",
        "connect_timeout": "60s",
        "typed_extension_protocol_options": {"envoy.extensions." + options: http2},
        "load_assignment": {"cluster_name": "consul-dataplane", "endpoints": levels},
        "outlier_detection": {"consecutive_5xx": 1, "max_ejection_percent": 100},
        "upstream_bind_config": {"source_address": {"address": source, "port_value": 0}},
    }
    if port == TLS:
        context = {
            "@type": URL + "transport_sockets.tls.v3.UpstreamTlsContext",
            "common_tls_context": {"validation_context": {"trusted_ca": {"inline_string": ca}}},
        }
        cluster["transport_socket"] = {"name": "tls", "typed_config": context}
    return cluster


def dynamic_resources(secret):
    ads = {"ads": {}, "resource_api_version": "V3", "initial_fetch_timeout": "0s"}
    service = {
        "envoy_grpc": {"cluster_name": "consul-dataplane"},
        "initial_metadata": [{"key": "x-consul-token", "value": secret}],
    }
    stream = {"api_type": "DELTA_GRPC", "transport_api_version": "V3", "grpc_services": [service]}
    return {"lds_config": ads, "cds_config": ads, "ads_config": stream}
