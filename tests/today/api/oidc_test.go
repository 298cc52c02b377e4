package today

import (
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

// signIn fills in the two pages of the provider, and returns the query of its last redirect.
func signIn(authURL string) url.Values {
	browser := &http.Client{Jar: must(cookiejar.New(nil))}
	browser.CheckRedirect = func(next *http.Request, before []*http.Request) error {
		if next.URL.Host != before[0].URL.Host {
			return http.ErrUseLastResponse
		}
		return nil
	}
	page := must(browser.Get(authURL))
	for _, prompt := range []string{"login", "consent"} {
		form := url.Values{"prompt": {prompt}, "login": {"alice"}, "password": {"any"}}
		page = must(browser.PostForm(page.Request.URL.String(), form))
	}
	return must(page.Location()).Query()
}

func TestACLLogsInThroughOIDC(t *testing.T) {
	var config api.OIDCAuthMethodConfig
	check(json.Unmarshal([]byte(os.Getenv("TEST_OIDC_CONFIG")), &config))
	acl := client.ACL()
	first(acl.AuthMethodCreate(&api.ACLAuthMethod{Name: "sso", Type: "oidc", Config: config.RenderToConfig()}, nil))
	first(acl.BindingRuleCreate(&api.ACLBindingRule{
		AuthMethod: "sso", Selector: "payments in list.groups",
		BindType: api.BindingRuleBindTypeService, BindName: "payments",
	}, nil))
	back := signIn(first(acl.OIDCAuthURL(&api.ACLOIDCAuthURLParams{
		AuthMethod: "sso", RedirectURI: config.AllowedRedirectURIs[0], Meta: map[string]string{"a": "b"},
	}, nil)))
	callback := &api.ACLOIDCCallbackParams{AuthMethod: "sso", State: back.Get("state"), Code: back.Get("code")}
	token := first(acl.OIDCCallback(callback, nil))
	require.Equal(t, `token created via OIDC login: {"a":"b"}`, token.Description)
	require.Equal(t, "payments", token.ServiceIdentities[0].ServiceName)
	_, _, err := acl.OIDCCallback(callback, nil)
	require.ErrorContains(t, err, "invalid_grant")
	must(clientWith(token.SecretID).ACL().Logout(nil))
}
