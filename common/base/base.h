/*
 * The lowest layer of common/: small functions that know nothing of Consul's
 * data, and the two tables that all programs obey. Look here before you write a
 * loop over bytes.
 *
 * The tables:
 *
 *	wiring.c  the daemons, what each may touch, and which talk to each other
 *	limits.h  every limit on what others may send or make us store
 *
 * Memory and errors:
 *
 *	bytes.c         slices, buffers and readers of bytes
 *	arena.c         memory that is freed all at once
 *	arena_growth.h  foresees how an arena grows
 *	xmalloc.c       allocation that ends the process on failure
 *	idmap.c         a map from ids to pointers
 *	memory_limit.c  finds out how much memory the process may use
 *	trim.c          returns the free pages of the heap to the kernel
 *	asan.h          marks unused bytes for AddressSanitizer
 *	err.c           the errors that functions return
 *
 * Texts:
 *
 *	utf8.c           reads and writes UTF-8
 *	blanks.c         finds the white space around names
 *	base64.c, hex.h  encode and decode bytes as text
 *	decimal.c        prints floating-point numbers with the fewest digits
 *	uuid.c           UUIDs as text
 *	ip.c             parses and prints IP addresses
 *	host_port.c      splits "host:port"
 *	url.c            percent-encodes the parts of a URL
 *	path.c           joins the parts of a key of the KV store
 *	advice.c         words the commands that an operator pastes into a shell
 *	called.c         puts the name by which the program was called into such
 *	                 advice
 *	release.c        the release of this program
 *
 * The operating system:
 *
 *	clock.c            the types of time, and the clocks
 *	entropy.c          random numbers from the kernel
 *	file.c             reads whole files, and replaces them safely
 *	folder.c           folders that stay open across a change of user
 *	links.c            guards against links in a daemon's folders
 *	mapped.c           allocates the blocks of mapped files
 *	disk_wait.c        shows that a starting daemon waits for the disk
 *	library.c          loads a shared library when it is needed
 *	openssl_library.c  loads OpenSSL in that way
 */
#ifndef COMMON_BASE_H
#define COMMON_BASE_H
#endif
