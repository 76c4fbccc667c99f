// gRPC writes a line to standard error for each failed handshake, so anybody who reaches the port could fill the log.
#pragma once

namespace skein {

// From here on, each of gRPC's messages is written at most once a minute, with the number of cases. Does nothing if
// GRPC_VERBOSITY is set. Any thread, any number of times.
void limit_grpc_log();

}  // namespace skein
