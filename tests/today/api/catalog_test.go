package today

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

// These are the calls by which consul-esm stays healthy without an agent.
func TestCatalogCheckFollowsTheSessionOfALock(t *testing.T) {
	must(client.Catalog().Register(&api.CatalogRegistration{
		Node: "monitor:node", Address: "monitor", Service: &api.AgentService{Service: "monitor"},
		Checks: api.HealthChecks{{
			CheckID: "alive", Name: "alive", Status: api.HealthCritical, Type: "session",
			Definition: api.HealthCheckDefinition{SessionName: "monitor:health"},
		}},
	}, nil))
	isHealthy := func() bool {
		return len(first(client.Health().Service("monitor", "", true, consistent))) == 1
	}
	require.False(t, isHealthy())
	lock := must(client.LockOpts(&api.LockOptions{Key: "monitor/health", SessionOpts: &api.SessionEntry{
		Node: "monitor:node", Name: "monitor:health", TTL: "600s", NodeChecks: []string{"alive"},
	}}))
	must(lock.Lock(nil))
	require.True(t, isHealthy())
	require.NoError(t, lock.Unlock())
	eventually(t, "the check is critical", func() bool { return !isHealthy() })
}

func TestCatalogCheckKeepsItsDefinition(t *testing.T) {
	register("probed", "mail", api.HealthPassing)
	wanted := api.HealthCheckDefinition{TCP: "127.0.0.9:25", TCPUseTLS: true, TLSServerName: "mail"}
	set := &api.CheckTxnOp{Verb: api.CheckSet, Check: api.HealthCheck{
		Node: "probed", CheckID: "mail", Name: "mail", Status: api.HealthWarning, Definition: wanted,
	}}
	isDone, _, _, err := client.Txn().Txn(api.TxnOps{{Check: set}}, nil)
	require.NoError(t, err)
	require.True(t, isDone)
	got := first(client.Health().Node("probed", nil))[0]
	require.Equal(t, api.HealthWarning, got.Status)
	require.Equal(t, wanted, got.Definition)
}

func TestPreparedQueryFindsPassingInstances(t *testing.T) {
	register("up", "cache", api.HealthPassing)
	register("down", "cache", api.HealthCritical)
	queries := client.PreparedQuery()
	query := &api.PreparedQueryDefinition{Name: "cache", Service: api.ServiceQuery{Service: "cache"}}
	query.ID = first(queries.Create(query, nil))
	query.Service.OnlyPassing = true
	must(queries.Update(query, nil))
	nodes := first(queries.Execute("cache", nil)).Nodes
	require.Len(t, nodes, 1)
	require.Equal(t, "up", nodes[0].Node.Node)
}

func TestFiltersSelect(t *testing.T) {
	register("painted", "sky", api.HealthPassing, "blue")
	register("painted", "grass", api.HealthPassing, "green")
	services := first(client.Catalog().Services(&api.QueryOptions{Filter: `"blue" in ServiceTags`}))
	require.Equal(t, map[string][]string{"sky": {"blue"}}, services)
	require.Empty(t, must(client.Agent().MembersOpts(api.MembersOpts{Filter: `Name == "none"`})))
}

func TestPeerHasNoLocalInstances(t *testing.T) {
	register("local", "near", api.HealthPassing)
	require.Empty(t, first(client.Peerings().List(context.Background(), nil)))
	found, _, _ := client.Health().Service("near", "", false, &api.QueryOptions{Peer: "other"})
	require.Empty(t, found)
}

func TestBlockingReadWakes(t *testing.T) {
	register("watched", "queue", api.HealthCritical)
	_, meta, err := client.Health().Service("queue", "", true, consistent)
	require.NoError(t, err)
	require.Equal(t, map[bool]string{false: "allow", true: "deny"}[isSecured], meta.DefaultACLPolicy)
	time.AfterFunc(100*time.Millisecond, func() { register("watched", "queue", api.HealthPassing) })
	later := &api.QueryOptions{WaitIndex: meta.LastIndex}
	require.Len(t, first(client.Health().Service("queue", "", true, later)), 1)
}

func TestNewKindsOfChecksRun(t *testing.T) {
	// Failures are counted only after a success.
	var hasAnswered atomic.Bool
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hasAnswered.Swap(true) {
			http.NotFound(w, r)
		}
	}))
	web.EnableHTTP2 = true
	web.StartTLS()
	defer web.Close()
	udp := must(net.ListenPacket("udp", "127.0.0.1:0"))
	defer udp.Close()
	go func() {
		for {
			_, from, err := udp.ReadFrom(make([]byte, 100))
			if err != nil {
				return
			}
			udp.WriteTo([]byte("here"), from)
		}
	}()
	address := web.Listener.Addr().String()
	checks := api.AgentServiceChecks{
		{CheckID: "udp", UDP: udp.LocalAddr().String()},
		{CheckID: "tls", TCP: address, TCPUseTLS: true, TLSSkipVerify: true, TLSServerName: "web"},
		{CheckID: "h2", H2PING: address, H2PingUseTLS: true, TLSSkipVerify: true},
		{CheckID: "fading", HTTP: web.URL, TLSSkipVerify: true,
			FailuresBeforeWarning: 2, FailuresBeforeCritical: 10000},
	}
	for _, one := range checks {
		one.Interval, one.Timeout = "1s", "30s"
	}
	agent := client.Agent()
	check(agent.ServiceRegister(&api.AgentServiceRegistration{Name: "checked", Checks: checks}))
	defer agent.ServiceDeregister("checked")
	require.Equal(t, "dc1", must(agent.Services())["checked"].Datacenter)
	wanted := map[string]string{"udp": "passing", "tls": "passing", "h2": "passing", "fading": "warning"}
	for id, status := range wanted {
		eventually(t, id+" is "+status, func() bool {
			return slices.ContainsFunc(first(client.Health().Checks("checked", nil)),
				func(one *api.HealthCheck) bool { return one.CheckID == id && one.Status == status })
		})
	}
}

func TestUnknownCheckIsAnsweredAsTheVersionDoes(t *testing.T) {
	var refusal api.StatusError
	require.ErrorAs(t, client.Agent().UpdateTTL("absent", "", api.HealthPassing), &refusal)
	require.Equal(t, map[bool]int{false: 500, true: 404}[isToday], refusal.Code)
}
