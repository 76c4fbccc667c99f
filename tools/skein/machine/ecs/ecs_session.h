// EcsSession: one command's work on one machine at Alibaba Cloud: its record, and the API with the user's access key.
//
// The record's fields tell what exists there. Each is saved before or as soon as the thing can exist, so that `rm`
// finds everything whenever a command was cut off:
//
//   CreateToken, InstanceId     ClientToken and tag of the instance; its id
//   OwnKeyPair                  key pair made for this machine alone
//   EipToken, EipAllocationId   ClientToken and id of its elastic address
//   RouteCIDR, SLBID            entries in the VPC's route table and the load balancer
//
// Threads: one object per thread.
#pragma once
#include <string>

#include "events/base/result.h"
#include "tools/skein/machine/ecs/ecs_api.h"
#include "tools/skein/machine/machine_work.h"

namespace skein::cli {

struct EcsSession {
  MachineWork& work;
  EcsApi api;
  EcsApi vpc;  // of networks, routes and elastic addresses

  std::string field(const char* key) const { return work.field(key); }
  // Sets the field and saves the record.
  Result<void> note(const char* key, const std::string& value);
};

// invalid: the access key is neither typed nor in the environment.
Result<EcsSession> open_ecs_session(MachineWork& work);
Result<EcsApi> open_slb_api(MachineWork& work);

// For probes of MachineWork::wait_for: what may pass by itself is "not yet".
Refusal not_yet(std::string text);
Result<void> not_yet_if_busy(const Result<Json>& answer);

// After a request to make something: whether the provider has refused it for what it says, so that its ClientToken
// stands for nothing. After other refusals it may exist.
bool was_never_made(const Refusal& refusal);

}  // namespace skein::cli
