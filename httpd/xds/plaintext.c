/* The warning of keys that are sent without TLS; see plaintext.h. */
#include "common/base/ip.h"
#include "common/metrics/condition.h"
#include "httpd/conn/conn.h"
#include "plaintext.h"
#include "xds.h"

/* The cause names no proxy, because anybody may read it, and because each
 * change of it would be logged. */
bool
plaintext_begin(struct xds *xds, const struct conn *carrier)
{
	struct ip peer = ip_of_bytes(conn_address(carrier));

	if (conn_has_tls(carrier) || peer.size == 0 || ip_is_loopback(peer) ||
	    conn_is_from_own_address(carrier))
		return (false);
	if (xds->plaintext_streams++ == 0)
		condition_raise(FAULT_PROXY_PLAINTEXT,
		    "proxies connect to ports.grpc without TLS from IP "
		    "addresses other than this agent's, so their tokens and "
		    "private keys may cross the network unencrypted");
	return (true);
}

void
plaintext_end(struct xds *xds)
{
	if (--xds->plaintext_streams == 0)
		condition_clear(FAULT_PROXY_PLAINTEXT);
}
