// These cases call the agent that the environment names; go_test.py sets it. They share the
// agent, so each has names of its own. Those named TestACL need default deny.
package today

import (
	"os"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

var (
	client     = clientWith("")
	version    = os.Getenv("TEST_VERSION")
	isToday    = version != "1.8.7"
	isSecured  = os.Getenv("CONSUL_HTTP_TOKEN") != ""
	consistent = &api.QueryOptions{RequireConsistent: true}
)

// clientWith returns a client with a token, or with that of the environment.
func clientWith(token string) *api.Client {
	return must(api.NewClient(&api.Config{Token: token}))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// first is must for the calls that also return the headers of the answer.
func first[T, Meta any](value T, _ Meta, err error) T {
	return must(value, err)
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	patience := must(time.ParseDuration(os.Getenv("TEST_PATIENCE")))
	require.Eventually(t, holds, patience, 50*time.Millisecond, what)
}

// register puts a service with a check on a node that has no agent.
func register(node, service, status string, tags ...string) {
	must(client.Catalog().Register(&api.CatalogRegistration{
		Node:    node,
		Address: "127.0.0.9",
		Service: &api.AgentService{Service: service, Port: 80, Tags: tags},
		Check:   &api.AgentCheck{CheckID: service, Name: service, ServiceID: service, Status: status},
	}, nil))
}
