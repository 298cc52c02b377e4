/*
 * The processes that keep certificate requests away from the CA's private key.
 *
 *	catalogd    has the key, and signs
 *	  forker    reads nothing; starts a new parser whenever one has ended,
 *	            because catalogd may not fork
 *	    parser  reduces each request to fields (ca_fields.h)
 *
 * The forker is catalogd's program, executed again under another name: a plain
 * fork would inherit the configuration, which may have the key and tokens.
 *
 * Messages  on one socket pair; each begins with an id of 64 bits. catalogd
 *           sends the PEM of a request, and the parser replies with its fields.
 *           The forker sends CA_PARSER_ENDED and 32 bits of waitpid()'s status
 * End       both exit when catalogd's socket closes; the parser also dies with
 *           the forker
 * Tests     tests/system/mesh/ca_key_test.py
 */
#ifndef CATALOGD_PARSER_CA_PARSER_H
#define CATALOGD_PARSER_CA_PARSER_H

#define CA_PARSER_ENDED	    0		/* the id of no request */
#define CA_PARSER_BYTES_MAX (96 * 1024) /* of a message */

/* Start the forker, before threads and before privsep_drop(). Returns
 * catalogd's socket, which does not block; fatal() on failure. */
int ca_parser_start(void);
/* The main function of the forker. `name` is its argv[0], FORKER_NAME. */
int ca_forker_main(char *name);

#endif
