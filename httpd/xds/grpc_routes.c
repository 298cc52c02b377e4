/*
 * The methods of gRPC that httpd serves, by their paths.
 *
 * Tests  tests/system/acl/grpc_login_test.py, tests/fuzz/grpc_fuzz.c
 */
#include "grpc.h"

#define DATAPLANE CONSUL_SERVICES "dataplane.DataplaneService/"

static const struct grpc_route routes[] = {
	{ "/envoy.service.discovery.v2.AggregatedDiscoveryService/"
	  "StreamAggregatedResources",
	    &discovery_method, GRPC_DISCOVERY },
	{ "/envoy.service.discovery.v3.AggregatedDiscoveryService/"
	  "DeltaAggregatedResources",
	    &delta_method, GRPC_DISCOVERY },
	{ "/envoy.service.auth.v2.Authorization/Check", &check_method,
	    GRPC_UNARY },
	{ "/envoy.service.auth.v2alpha.Authorization/Check", &check_method,
	    GRPC_UNARY },
	{ DATAPLANE "GetSupportedDataplaneFeatures", &features_method,
	    GRPC_UNARY },
	{ DATAPLANE "GetEnvoyBootstrapParams", &bootstrap_method, GRPC_UNARY },
	{ CONSUL_SERVICES "dns.DNSService/Query", &dns_method, GRPC_UNARY },
	{ CONSUL_SERVICES "serverdiscovery.ServerDiscoveryService/WatchServers",
	    &watch_servers_method, GRPC_ENDLESS },
	{ CONSUL_SERVICES "acl.ACLService/Login", &login_method, GRPC_UNARY },
	{ CONSUL_SERVICES "acl.ACLService/Logout", &logout_method, GRPC_UNARY },
	{ NULL },
};

void *
grpc_open(struct httpd *h, struct conn *carrier, struct http2_stream *stream,
    struct account *account)
{
	return (grpc_call_new(h, routes, carrier, stream, account));
}
