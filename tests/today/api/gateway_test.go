package today

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/require"
)

// rewritten writes an entry, writes what it has read back with that index, and reads it again.
// A controller does so, and rewrites each entry that differs from its own.
func rewritten[T api.ConfigEntry](t *testing.T, entry T) T {
	entries := client.ConfigEntries()
	require.True(t, first(entries.Set(entry, nil)))
	read := first(entries.Get(entry.GetKind(), entry.GetName(), nil))
	require.False(t, first(entries.CAS(read, 0, nil)))
	require.True(t, first(entries.CAS(read, read.GetModifyIndex(), nil)))
	listed := first(entries.List(entry.GetKind(), nil))
	require.Len(t, listed, 1)
	must(entries.Delete(entry.GetKind(), entry.GetName(), nil))
	require.Empty(t, first(entries.List(entry.GetKind(), nil)))
	return listed[0].(T)
}

func TestAPIGatewayReadsBack(t *testing.T) {
	kilobytes, connections := uint32(128), 0
	gateway := &api.APIGatewayConfigEntry{
		Kind: api.APIGateway, Name: "edge", Meta: map[string]string{"team": "a"},
		Defaults: &api.UpstreamLimits{MaxConnections: &connections},
		Listeners: []api.APIGatewayListener{{Name: "raw", Port: 5432}, {
			Name: "https", Hostname: "*.example.com", Port: 443, Protocol: "http",
			MaxRequestHeadersKB: &kilobytes,
			Default:             &api.APIGatewayPolicy{},
			Override:            &api.APIGatewayPolicy{JWT: &api.APIGatewayJWTRequirement{}},
			TLS: api.APIGatewayTLSConfiguration{
				Certificates: []api.ResourceReference{{Kind: api.FileSystemCertificate, Name: "absent"}},
				MinVersion:   "TLSv1_3",
			},
		}},
	}
	read := rewritten(t, gateway)
	gateway.Status, gateway.CreateIndex, gateway.ModifyIndex = read.Status, read.CreateIndex, read.ModifyIndex
	require.Equal(t, gateway, read)
}

func TestRoutesReadBack(t *testing.T) {
	parents := []api.ResourceReference{{Kind: api.APIGateway, Name: "absent", SectionName: "https"}}
	filters := api.HTTPFilters{
		Headers:       []api.HTTPHeaderFilter{{Add: map[string]string{}, Set: map[string]string{"a": "b"}}},
		URLRewrite:    &api.URLRewrite{Path: "abc"},
		RetryFilter:   &api.RetryFilter{NumRetries: 2, RetryOnStatusCodes: []uint32{503}},
		TimeoutFilter: &api.TimeoutFilter{RequestTimeout: 90 * time.Second},
		JWT:           &api.JWTFilter{},
		ExtAuthz:      &api.HTTPRouteExtAuthzFilter{},
	}
	http := &api.HTTPRouteConfigEntry{
		Kind: api.HTTPRoute, Name: "pages", Parents: parents, Hostnames: []string{},
		Rules: []api.HTTPRouteRule{{}, {
			Filters:  filters,
			Matches:  []api.HTTPMatch{{}, {Path: api.HTTPPathMatch{Match: api.HTTPPathMatchExact, Value: "/a"}}},
			Services: []api.HTTPService{{Name: "pages", Filters: api.HTTPFilters{Headers: []api.HTTPHeaderFilter{}}}},
		}},
	}
	read := rewritten(t, http)
	http.Status, http.CreateIndex, http.ModifyIndex = read.Status, read.CreateIndex, read.ModifyIndex
	require.Equal(t, http, read)

	tcp := &api.TCPRouteConfigEntry{
		Kind: api.TCPRoute, Name: "rows", Parents: parents, Services: []api.TCPService{{Name: "rows"}},
	}
	again := rewritten(t, tcp)
	require.Equal(t, tcp.Parents, again.Parents)
	require.Equal(t, tcp.Services, again.Services)
}

func TestCertificatesReadBack(t *testing.T) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	expired := &x509.Certificate{DNSNames: []string{"example.com"}, NotAfter: time.Unix(1, 0)}
	encoded := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	inline := &api.InlineCertificateConfigEntry{
		Kind: api.InlineCertificate, Name: "inline",
		Certificate: encoded("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, expired, expired, key.Public(), key))),
		PrivateKey:  encoded("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))),
	}
	read := rewritten(t, inline)
	require.Equal(t, inline.Certificate, read.Certificate)
	require.Equal(t, inline.PrivateKey, read.PrivateKey)

	files := rewritten(t, &api.FileSystemCertificateConfigEntry{
		Kind: api.FileSystemCertificate, Name: "files", Certificate: "/tls.crt", PrivateKey: "/tls.key",
	})
	require.Equal(t, []string{"/tls.crt", "/tls.key"}, []string{files.Certificate, files.PrivateKey})
}
