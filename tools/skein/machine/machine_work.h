// MachineWork: one command's work on one machine: its record in the store, the steps that are done, what the user sees.
//
// A command on several machines has one MachineWork each, on a thread each; the objects share nothing but the output,
// which is locked. Times are read from the surroundings, so that tests need not wait.
#pragma once
#include <chrono>
#include <functional>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "tools/skein/format/printable.h"
#include "tools/skein/machine/driver_flag.h"
#include "tools/skein/machine/machine_record.h"

namespace skein::cli {

// What a MachineWork needs of the program around it. Functions may be called from several threads at once.
struct MachineSurroundings {
  std::function<void(const std::string& machine, const Printable& line)> say;     // a line that stays
  std::function<void(const std::string& machine, const Printable& line)> status;  // replaced by the next one
  std::function<WallTime()> now;
  std::function<void(std::chrono::milliseconds)> pause;
  std::function<std::string(const std::string&)> environment;  // a variable's value; "": not set
  std::function<bool()> interrupted;                           // the user has pressed Ctrl-C
};

class MachineWork {
 public:
  using Action = std::function<Result<void>()>;

  // `folder`: that of the machine, where config.json is; it exists. `typed`: the options of `create`, for secrets.
  MachineWork(MachineRecord& record, std::string folder, MachineSurroundings surroundings, DriverOptions typed = {});

  MachineRecord& record() { return record_; }
  Json& fields() { return record_.fields(); }
  std::string field(const char* key) const { return record_.field(key); }
  std::string name() const { return record_.name(); }
  const std::string& folder() const { return folder_; }
  // A path of the record: that file in the machine's folder if it is there, so that a moved store works; else relative
  // to the store's root, unless absolute.
  std::string path_of(const std::string& path) const;

  // Writes config.json. Call it as soon as something exists that has to be removed again, and before asking for
  // something that may come into being without an answer (with the token that finds it again).
  Result<void> save();

  // A part of `create` that is done once: carries out `action` unless an earlier attempt has finished it, then notes it
  // and saves. Its refusal comes back with the step's title before it. `id` is stored: never rename one.
  Result<void> step(const char* id, const char* title, const Action& action);
  void undo_step(const char* id) { record_.set_done(id, false); }  // it will be carried out again

  // Calls `probe` until it succeeds. Errc::unavailable: not yet; the user sees its text with the time left, and it is
  // in the refusal when the time is over. Any other refusal ends the waiting at once, as does Ctrl-C.
  struct Patience {
    const char* what;  // "SSH to be available"
    std::chrono::seconds limit{300};
    std::chrono::milliseconds pause{1000};
  };
  Result<void> wait_for(const Patience& patience, const Action& probe);

  void say(const Printable& line) const { around_.say(name(), line); }  // "(node1) Creating the instance"
  const MachineSurroundings& around() const { return around_; }

  // The value of a secret flag: typed with this command, or from its variable or file (flag_sources.h). invalid: it is
  // nowhere; the text names the variable.
  Result<std::string> secret(const DriverFlag& flag) const;

  // The machine's own SSH key: <folder>/id_rsa, made at first use. -> the public key, as a line of authorized_keys
  Result<std::string> public_key();

 private:
  MachineRecord& record_;
  const std::string folder_;
  const MachineSurroundings around_;
  const DriverOptions typed_;
};

// Makes a pair at `path` and PATH.pub unless it exists. -> the public key
Result<std::string> make_ssh_key(const std::string& path, const std::string& comment);

}  // namespace skein::cli
