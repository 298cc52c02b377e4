/*
 * Everything that Consul has added since 1.8.7, a row each; newer.h explains the
 * columns. Within a part, rows are sorted by owner and name.
 */
/* clang-format off */

/* --- Keys of the agent. --- */
ROW(KEY, "", "peering", "1.13", INERT, "making a peering is refused")

/* --- Keys of TLS and gRPC. --- */

/* --- Services, checks and the catalog. --- */
ROW_BUT(FIELD, "RegisterRequest", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")

/* --- Parameters, routes and headers; queries, transactions and the operator. --- */

/* --- ACLs. --- */

/* --- Intentions and configuration entries. --- */

/* --- DNS. --- */

/* --- Snapshots. --- */

/* --- Other commands. --- */

/* clang-format on */
