package today

import (
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

const denied = "Permission denied"

func clientOf(token *api.ACLToken) *api.Client {
	return clientWith(first(client.ACL().TokenCreate(token, nil)).SecretID)
}

func clientWithRules(name, rules string) *api.Client {
	first(client.ACL().PolicyCreate(&api.ACLPolicy{Name: name, Rules: rules}, nil))
	return clientOf(&api.ACLToken{Policies: []*api.ACLTokenPolicyLink{{Name: name}}})
}

func TestACLRuleMeshGoesBeforeOperator(t *testing.T) {
	write := func(name, rules string) error {
		gateway := &api.IngressGatewayConfigEntry{Kind: api.IngressGateway, Name: "ruled"}
		_, _, err := clientWithRules(name, rules).ConfigEntries().Set(gateway, nil)
		return err
	}
	require.NoError(t, write("mesh", `mesh = "write"`))
	require.NoError(t, write("operator", `operator = "write"`))
	require.ErrorContains(t, write("both", "operator = \"write\"\nmesh = \"deny\""), denied)
}

func TestACLTemplatedPolicyGrantsOneService(t *testing.T) {
	template := &api.ACLTemplatedPolicy{
		TemplateName:      api.ACLTemplatedPolicyServiceName,
		TemplateVariables: &api.ACLTemplatedPolicyVariables{Name: "cart"},
	}
	acl := client.ACL()
	require.Contains(t, first(acl.TemplatedPolicyList(nil)), template.TemplateName)
	require.Contains(t, first(acl.TemplatedPolicyPreview(template, nil)).Rules, `service "cart"`)
	agent := clientOf(&api.ACLToken{TemplatedPolicies: []*api.ACLTemplatedPolicy{template}}).Agent()
	require.NoError(t, agent.ServiceRegister(&api.AgentServiceRegistration{Name: "cart"}))
	require.ErrorContains(t, agent.ServiceRegister(&api.AgentServiceRegistration{Name: "other"}), denied)
}

func TestACLTokensAreListedByService(t *testing.T) {
	identities := []*api.ACLServiceIdentity{{ServiceName: "listed"}}
	token := first(client.ACL().TokenCreate(&api.ACLToken{ServiceIdentities: identities}, nil))
	found := first(client.ACL().TokenListFiltered(api.ACLTokenFilterOptions{ServiceName: "listed"}, nil))
	require.Len(t, found, 1)
	require.Equal(t, token.SecretID, found[0].SecretID)
}

func TestACLReadOnlyPolicyOnlyReads(t *testing.T) {
	link := &api.ACLTokenPolicyLink{Name: "builtin/global-read-only"}
	keys := clientOf(&api.ACLToken{Policies: []*api.ACLTokenPolicyLink{link}}).KV()
	must(client.KV().Put(&api.KVPair{Key: "read"}, nil))
	require.NotNil(t, first(keys.Get("read", nil)))
	_, err := keys.Delete("read", nil)
	require.ErrorContains(t, err, denied)
}

func TestACLShortenedListSaysSo(t *testing.T) {
	must(client.KV().Put(&api.KVPair{Key: "list/open"}, nil))
	must(client.KV().Put(&api.KVPair{Key: "list/secret"}, nil))
	keys := clientWithRules("list", `key "list/open" { policy = "read" }`).KV()
	pairs, meta, err := keys.List("list/", nil)
	require.NoError(t, err)
	require.Len(t, pairs, 1)
	require.True(t, meta.ResultsFilteredByACLs)
}
