// MockedCloud: the mock of the ECS API as a process of its own, until the object is gone; MockedMachine: one record's
// work against it, with time that passes in pauses alone.
//
// The whole test program runs in a network namespace that has a loopback device and no more: whatever a driver does, it
// reaches nothing but the mock.
#pragma once
#include <memory>

#include "runtime/system/http/http_fetch.h"
#include "tests/support/scratch_directory.h"
#include "tools/skein/client/subprocess.h"
#include "tools/skein/machine/ecs/ecs_driver.h"

namespace skein::cli {

class MockedCloud {
 public:
  enum class Hosts : unsigned char { none, real };  // real: running instances have SSH servers
  explicit MockedCloud(Hosts hosts = Hosts::none);
  ~MockedCloud();
  MockedCloud(const MockedCloud&) = delete;
  MockedCloud& operator=(const MockedCloud&) = delete;

  const std::string& url() const { return url_; }
  void set_faults(const Json& faults);  // tests/mocks/ecs_faults.py
  Json state() const;                   // instances, key_pairs, groups, routes, addresses, backends, calls

 private:
  images::HttpRequest request_to(const char* path) const;
  ScratchDirectory folder_;  // of the hosts
  int pid_ = 0, lifeline_ = -1;
  std::string url_;
};

class MockedMachine {
 public:
  using Flags = std::map<std::string, std::string>;  // without "aliyunecs-"

  MockedMachine(const MockedCloud& cloud, const std::string& name);
  // Continues as another process, which knows no more than config.json, and is not interrupted.
  void reload();
  MachineWork& work() { return *work_; }

  Result<void> configure(const Flags& flags = {});
  // As the command does it: with configure, and the first time with check.
  Result<void> create(const Flags& flags = {});

  const EcsDriver driver;
  static constexpr int kNever = 1'000'000'000;
  int pauses_until_interrupted = kNever;

 private:
  MachineSurroundings surroundings();

  const std::string url_, name_;
  ScratchDirectory folder_;
  std::unique_ptr<MachineRecord> record_;
  std::unique_ptr<MachineWork> work_;
  WallTime now_;
  bool is_checked_ = false;
};

}  // namespace skein::cli
