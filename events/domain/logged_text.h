// Error messages and other free texts on their way into the log, which keeps them for ever and shows them to readers.
// Pure; any thread.
#pragma once
#include <string>

namespace skein {

// Replaces by "***" what usually is a password: the part of "//user:password@" after the colon, the value of
// "password=" or "pass=", and the arguments of a command that was given as the name of a program (exec: "a b").
std::string without_passwords(std::string text);

}  // namespace skein
