package today

import (
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

func isAllowed(source, destination string) bool {
	pair := &api.IntentionCheck{Source: source, Destination: destination}
	return first(client.Connect().IntentionCheck(pair, nil))
}

func sourcesOf(name string) []*api.SourceIntention {
	entry := first(client.ConfigEntries().Get(api.ServiceIntentions, name, nil))
	return entry.(*api.ServiceIntentionsConfigEntry).Sources
}

func TestIntentionsHaveTwoViews(t *testing.T) {
	connect := client.Connect()
	must(connect.IntentionUpsert(&api.Intention{
		SourceName: "web", DestinationName: "db", Action: api.IntentionActionDeny,
	}, nil))
	require.False(t, isAllowed("web", "db"))
	sources := sourcesOf("db")
	require.Len(t, sources, 1)
	sources[0].Action = api.IntentionActionAllow
	entry := &api.ServiceIntentionsConfigEntry{Kind: api.ServiceIntentions, Name: "db", Sources: sources}
	require.True(t, first(client.ConfigEntries().Set(entry, nil)))
	require.True(t, isAllowed("web", "db"))
	require.Equal(t, api.IntentionActionAllow, first(connect.IntentionGetExact("web", "db", nil)).Action)
	must(connect.IntentionDeleteExact("web", "db", nil))
	require.Nil(t, first(connect.IntentionGetExact("web", "db", nil)))
}

func TestOlderIntentionKeepsItsID(t *testing.T) {
	id := first(client.Connect().IntentionCreate(&api.Intention{
		SourceName: "web", DestinationName: "old", Action: api.IntentionActionAllow,
	}, nil))
	require.Equal(t, "web", sourcesOf("old")[0].Name)
	require.Equal(t, id, first(client.Connect().IntentionGetExact("web", "old", nil)).ID)
}

func TestPermissionsDenyConnections(t *testing.T) {
	entries := client.ConfigEntries()
	first(entries.Set(&api.ServiceConfigEntry{Kind: api.ServiceDefaults, Name: "rest", Protocol: "http"}, nil))
	permissions := []*api.IntentionPermission{
		{Action: api.IntentionActionAllow, HTTP: &api.IntentionHTTPPermission{PathPrefix: "/public"}},
	}
	first(entries.Set(&api.ServiceIntentionsConfigEntry{
		Kind: api.ServiceIntentions, Name: "rest",
		Sources: []*api.SourceIntention{{Name: "web", Permissions: permissions}},
	}, nil))
	require.Equal(t, permissions, sourcesOf("rest")[0].Permissions)
	require.False(t, isAllowed("web", "rest"))
}

// The client sends many newer fields even while they are empty.
func TestSmallestEntriesAreTaken(t *testing.T) {
	entries := client.ConfigEntries()
	for _, entry := range []api.ConfigEntry{
		&api.MeshConfigEntry{},
		&api.ProxyConfigEntry{Kind: api.ProxyDefaults, Name: api.ProxyConfigGlobal},
		&api.ServiceConfigEntry{Kind: api.ServiceDefaults, Name: "site", Protocol: "http"},
		&api.ServiceResolverConfigEntry{Kind: api.ServiceResolver, Name: "site"},
		&api.ServiceRouterConfigEntry{Kind: api.ServiceRouter, Name: "site"},
		&api.ServiceSplitterConfigEntry{Kind: api.ServiceSplitter, Name: "site",
			Splits: []api.ServiceSplit{{Weight: 100}}},
		&api.TerminatingGatewayConfigEntry{Kind: api.TerminatingGateway, Name: "out",
			Services: []api.LinkedService{{Name: "site"}}},
		&api.IngressGatewayConfigEntry{Kind: api.IngressGateway, Name: "in",
			Listeners: []api.IngressListener{{Port: 80, Protocol: "http", Services: []api.IngressService{{
				Name: "site", TLS: &api.GatewayServiceTLSConfig{}, RequestHeaders: &api.HTTPHeaderModifiers{},
			}}}}},
	} {
		require.True(t, first(entries.Set(entry, nil)))
		require.NotZero(t, first(entries.Get(entry.GetKind(), entry.GetName(), nil)).GetModifyIndex())
	}
}

func TestTransparentProxyIsMerged(t *testing.T) {
	require.True(t, first(client.ConfigEntries().Set(&api.ServiceConfigEntry{
		Kind: api.ServiceDefaults, Name: "shop", Mode: api.ProxyModeTransparent,
		TransparentProxy: &api.TransparentProxyConfig{DialedDirectly: true},
	}, nil)))
	must(client.Catalog().Register(&api.CatalogRegistration{
		Node: "pods", Address: "192.0.2.9",
		Service: &api.AgentService{
			Kind: api.ServiceKindConnectProxy, Service: "shop-proxy", Port: 20000,
			Proxy: &api.AgentServiceConnectProxyConfig{
				DestinationServiceName: "shop",
				TransparentProxy:       &api.TransparentProxyConfig{OutboundListenerPort: 16001},
			},
		},
	}, nil))
	defer client.Catalog().Deregister(&api.CatalogDeregistration{Node: "pods"}, nil)
	merged := &api.QueryOptions{MergeCentralConfig: true}
	service := first(client.Catalog().NodeServiceList("pods", merged)).Services[0]
	require.Equal(t, api.ProxyModeTransparent, service.Proxy.Mode)
	both := &api.TransparentProxyConfig{OutboundListenerPort: 16001, DialedDirectly: true}
	require.Equal(t, both, service.Proxy.TransparentProxy)
	require.Regexp(t, `^240\.`, service.TaggedAddresses["consul-virtual"].Address)
}
