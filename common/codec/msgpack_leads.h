/* The first bytes of msgpack's tokens, for msgpack.c and the codec of types. */
#ifndef COMMON_MSGPACK_LEADS_H
#define COMMON_MSGPACK_LEADS_H

#define FIX_MAP	  0x80 /* a smaller byte is a number */
#define FIX_ARRAY 0x90
#define FIX_RAW	  0xa0
#define NIL	  0xc0
#define FALSE_	  0xc2
#define TRUE_	  0xc3
#define BIN8	  0xc4
#define FLOAT32	  0xca
#define FLOAT64	  0xcb
#define UINT8	  0xcc
#define INT8	  0xd0
#define STR8	  0xd9
#define RAW16	  0xda
#define ARRAY16	  0xdc
#define MAP16	  0xde
#define FIX_MINUS 0xe0

#define FIX_RAW_BYTES_MAX 31

#endif
