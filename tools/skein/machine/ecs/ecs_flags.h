// The flags of `skein machine create -d aliyunecs`, and what the machine's record keeps of them.
//
// Names, variables and defaults are those of docker-machine's driver; the fields have its spelling, too. Some defaults
// differ: the image, the network and the disks (ecs_offer.h), and a key pair of the machine's own in place of a random
// password. Secrets are in none of the fields. Pure, but for a look at the file of --aliyunecs-ssh-keypath.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/machine/driver_flag.h"

namespace skein::cli {

extern const DriverFlag kEcsKeyId, kEcsKeySecret, kEcsSecurityToken, kEcsPassword;  // the secret ones

const std::vector<DriverFlag>& ecs_flags();

// How root logs in for the first time, in the field SSHLogin.
inline constexpr const char* kLoginByOwnKey = "own-key";    // a key pair that is made for this machine
inline constexpr const char* kLoginByKeyPair = "key-pair";  // --aliyunecs-ssh-keypair
inline constexpr const char* kLoginByPassword = "password";

// The record's fields. invalid: which flag is wrong, and why.
Result<Json> ecs_fields(const DriverOptions& options);

}  // namespace skein::cli
