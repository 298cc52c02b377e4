package today

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/sdk/testutil"
	"github.com/stretchr/testify/require"
)

func TestHarnessStartsAndStopsAServer(t *testing.T) {
	const token = "root"
	configure := func(config *testutil.TestServerConfig) {
		config.StopTimeout = time.Minute
		if isSecured {
			config.ACL = testutil.TestACLs{Enabled: true, DefaultPolicy: "deny"}
			config.ACL.Tokens = testutil.TestTokens{InitialManagement: token, Agent: token}
		}
		if isToday {
			config.Args = []string{"-hcl", `consul_version = "1.22"`}
		}
	}
	// The harness allows two seconds for the start and seven for each wait, which a busy
	// machine may exceed.
	server, err := testutil.NewTestServerConfigT(t, configure)
	for try := 0; err != nil && try < 10; try++ {
		server, err = testutil.NewTestServerConfigT(t, configure)
	}
	require.NoError(t, err)
	// An agent that ends without leaving has this status.
	defer func() { require.EqualError(t, server.Stop(), "exit status 1") }()
	own := must(api.NewClient(&api.Config{Address: "http://" + server.HTTPAddr, Token: token}))
	eventually(t, "the server is in the catalog", func() bool {
		checks, _, _ := own.Health().Node(server.Config.NodeName, nil)
		return len(checks) > 0
	})
	server.WaitForLeader(t)
	server.WaitForVoting(t)
	server.WaitForSerfCheck(t)
	server.WaitForActiveCARoot(t)
	server.WaitForServiceIntentions(t)
}

func TestVersionIsAnnounced(t *testing.T) {
	require.Equal(t, version, must(client.Agent().Self())["Config"]["Version"])
	require.Contains(t, must(client.Agent().Version())["HumanVersion"], version)
}

func TestAutopilotNamesTheLeader(t *testing.T) {
	var state *api.AutopilotState
	eventually(t, "the servers are healthy", func() bool {
		state, _ = client.Operator().AutopilotState(nil)
		return state != nil && state.Healthy
	})
	require.Equal(t, []string{state.Leader}, state.Voters)
	require.Equal(t, api.AutopilotServerLeader, state.Servers[state.Leader].Status)
	require.Equal(t, must(client.Status().Leader()), state.Servers[state.Leader].Address)
}

func TestUsageCountsNodes(t *testing.T) {
	before := first(client.Operator().Usage(nil)).Usage["dc1"]
	require.Contains(t, before.ConnectServiceInstances, string(api.ServiceKindAPIGateway))
	register("counted", "counted", api.HealthPassing)
	require.Equal(t, before.Nodes+1, first(client.Operator().Usage(nil)).Usage["dc1"].Nodes)
}

func TestTransactionReadsAMissingKey(t *testing.T) {
	get := &api.KVTxnOp{Verb: api.KVGetOrEmpty, Key: "missing"}
	isDone, answer, _, err := client.Txn().Txn(api.TxnOps{{KV: get}}, nil)
	require.NoError(t, err)
	require.True(t, isDone)
	require.Nil(t, answer.Results[0].KV.Value)
}

func TestLockExcludes(t *testing.T) {
	options := api.LockOptions{Key: "lock", SessionTTL: "1h"}
	impatient := options
	impatient.LockTryOnce, impatient.LockWaitTime = true, 100*time.Millisecond
	holder := must(client.LockOpts(&options))
	require.NotNil(t, must(holder.Lock(nil)))
	require.Nil(t, must(must(client.LockOpts(&impatient)).Lock(nil)))
	check(holder.Unlock())
}

func TestSnapshotBringsAKeyBack(t *testing.T) {
	must(client.KV().Put(&api.KVPair{Key: "saved", Value: []byte("old")}, nil))
	archive := must(io.ReadAll(first(client.Snapshot().Save(nil))))
	must(client.KV().Delete("saved", nil))
	check(client.Snapshot().Restore(nil, bytes.NewReader(archive)))
	require.Equal(t, "old", string(first(client.KV().Get("saved", consistent)).Value))
}
