// FakeExecutor: containers that exist as data. Answers inside the call, unless told to wait or to refuse; ends
// containers when the test says so. For one thread.
#pragma once
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/executor.h"

namespace skein::test {

class FakeExecutor final : public Executor {
 public:
  struct Container {
    bool running = false;
    AssignedTaskPtr task;  // nullptr: found
    std::vector<TaskFile> files;
    std::string registry_auth;
    std::shared_ptr<const ExactImage> image = {};
  };

  void prepare(PrepareRequest request, Done done) override;
  void start(const TaskId& task, Done done) override;
  void stop(const TaskId& task, Done done) override;
  void remove(const TaskId& task, Done done) override;
  void exec_health(const TaskId&, std::vector<std::string> argv, std::int64_t timeout_ms,
                   std::function<void(Result<int>)> done) override {
    last_check = {std::move(argv), timeout_ms};
    done(0);
  }
  void on_exit(std::function<void(ContainerExit)> told) override { told_ = std::move(told); }
  // The daemon that asked is dead: nobody waits for answers, and what was not done yet stays undone.
  void die() {
    told_ = {};
    kept_.clear();
  }
  Result<std::vector<FoundContainer>> recover() override;

  void exit(const std::string& task, int code);  // REQUIRES it runs
  std::size_t running() const;
  // The container of another life.
  void leave_behind(const std::string& task, bool running) { containers[task].running = running; }

  std::map<std::string, Container> containers;            // by task
  std::map<std::string, std::string> image_ids;           // by name; for other images none is reported
  std::vector<std::string> calls;                         // "prepare t1", ...
  std::string refuse_prepare;                             // why; empty: it does not
  std::string missing_image;                              // refused as well: what needs this one
  std::shared_ptr<const TaskFailureDescribed> failure{};  // seen of whatever ends
  bool waits = false;                                     // answers are kept, and so are stops
  void answer_all();                                      // gives the kept ones
  std::function<void(const std::string& task)> on_stop;   // told before a container that runs is stopped
  // Of the last health check: its command, and its timeout in milliseconds.
  std::pair<std::vector<std::string>, std::int64_t> last_check;

 private:
  void answer(Done done, Result<ContainerInfo> info);
  static ContainerInfo info_of(const std::string& task) { return {"container of " + task, 7}; }

  std::function<void(ContainerExit)> told_;
  std::deque<std::function<void()>> kept_;
};

}  // namespace skein::test
