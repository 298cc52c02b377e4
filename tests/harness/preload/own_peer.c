/*
 * A stand-in for gVisor's Unix sockets. Preloaded into an agent, this library
 * answers SO_PEERCRED with the process that asks.
 */
#include <sys/socket.h>
#include <sys/syscall.h>

#include <unistd.h>

int
getsockopt(int fd, int level, int name, void *value, socklen_t *size)
{
	if (syscall(SYS_getsockopt, fd, level, name, value, size) != 0)
		return (-1);
	if (level == SOL_SOCKET && name == SO_PEERCRED)
		((struct ucred *)value)->pid = getpid();
	return (0);
}
