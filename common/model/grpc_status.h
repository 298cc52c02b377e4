/*
 * The codes with which a gRPC call ends.
 *
 * Source  "Status codes and their use in gRPC" in the documentation of gRPC
 */
#ifndef COMMON_GRPC_STATUS_H
#define COMMON_GRPC_STATUS_H

enum grpc_status {
	GRPC_OK = 0,
	GRPC_INVALID_ARGUMENT = 3,
	GRPC_NOT_FOUND = 5,
	GRPC_PERMISSION_DENIED = 7,
	GRPC_RESOURCE_EXHAUSTED = 8,
	GRPC_FAILED_PRECONDITION = 9,
	GRPC_UNIMPLEMENTED = 12,
	GRPC_INTERNAL = 13,
	GRPC_UNAVAILABLE = 14,
	GRPC_UNAUTHENTICATED = 16,
};

#endif
