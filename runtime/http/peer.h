// Who is at the other end of a socket, from the kernel (SO_PEERCRED). Any thread.
#pragma once
#include "runtime/http/message.h"

namespace skein {

// "root (uid 0)", "uid 4711" for an unknown user, "tcp client" for anything but a unix socket. Of somebody who has
// become root by sudo or su: the user that has logged in, as the kernel keeps it for the process (loginuid); where it
// does not, as sudo tells.
Peer peer_of(int fd);

// The owner of the other end of a TCP connection, by sock_diag(7). nullopt: it is not in this network namespace, or was
// closed.
std::optional<std::uint32_t> user_of_tcp_peer(int fd);
std::string name_of_user(std::uint32_t uid);  // "root (uid 0)"

std::string address_of_peer(int fd);  // "10.0.0.7"; empty: not known

}  // namespace skein
