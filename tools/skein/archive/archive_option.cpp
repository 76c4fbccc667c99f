#include "tools/skein/archive/archive_option.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

#include "runtime/control/control_server.h"
#include "runtime/event_stream/stream_api.h"
#include "runtime/http/server.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/archive/archive_gateway.h"
#include "tools/skein/rehearsal/stub_machine.h"

namespace skein::cli {
namespace {

constexpr const char* kArchiveHelp = "Read this archive of the event log instead of asking a daemon";
constexpr std::string_view kLogVerify = "log verify", kLogReplay = "log replay";
// Besides those that have --at.
constexpr std::array<std::string_view, 7> kArchiveReaders{kLogVerify,   kLogReplay, "log tail",       "log show",
                                                          "log report", "diff",     "service history"};

bool reads_archives(const CLI::App& command, const std::string& words) {
  return std::ranges::find(kArchiveReaders, words) != kArchiveReaders.end() ||
         (command.get_option_no_throw("--at") != nullptr && words != "rehearse");
}

std::string with_word(const std::string& words, const CLI::App& command) {
  return (words.empty() ? "" : words + " ") + command.get_name();
}

// A flag of `log verify` that needs a manager's own files; empty: none was given.
std::string flag_for_managers(const CLI::App& command) {
  for (const CLI::Option* option : command.get_options())
    if (std::string name = option->get_name();
        option->count() > 0 && name != "--archive" && name != "--head" && name != "--claim")
      return name;
  return {};
}

// Only its owner can enter it.
class SocketFolder {
 public:
  SocketFolder() {
    if (::mkdtemp(path_.data()) == nullptr) path_.clear();
  }
  ~SocketFolder() { ::rmdir(path_.c_str()); }
  SocketFolder(const SocketFolder&) = delete;
  SocketFolder& operator=(const SocketFolder&) = delete;
  const std::string& path() const { return path_; }  // empty: it could not be created

 private:
  std::string path_ = "/tmp/skein-archive-XXXXXX";
};

int run_served(Session& session, const std::shared_ptr<Gateway>& archive) {
  const SocketFolder folder;
  if (folder.path().empty()) return session.complain("Error: cannot create a folder in /tmp");
  const auto gateway = [archive] { return archive; };
  StubMachine machine{archive->node_id()};
  const SystemClock clock;
  SystemRng rng;
  EngineApi api{machine.options(gateway, clock, rng)};
  const StreamApi stream{{gateway, clock}};
  stream.add_to(api.router());
  HttpServer::Options rules;
  rules.rules.answer = api.answer();
  rules.rules.headers = api.headers();
  HttpServer http{std::move(rules)};
  const std::string socket = folder.path() + "/control.sock";
  const auto server =
      ControlServer::start({socket, gateway, machine.node(), machine.networks(), machine.containers(), http, rng});
  session.host = "unix://" + socket;
  auto client = server ? ControlClient::to(session.host) : server.refusal();
  if (client) session.client = std::move(*client);
  const int code = client ? session.action() : session.complain(printable("Error: {}", client.refusal().text));
  session.console.out.flush();
  session.client.reset();
  if (server) (*server)->stop();
  http.stop();
  return code;
}

}  // namespace

void ArchiveOption::add_to(CLI::App& app) {
  add_text_option(app, "--archive", folder_, kArchiveHelp);
  add_below(app, {});
}

// It is accepted after the command's name, too. The help of the two checks lists it.
void ArchiveOption::add_below(CLI::App& command, const std::string& words) {
  if (reads_archives(command, words)) {
    add_text_option(command, "--archive", folder_, kArchiveHelp);
    if (words != kLogVerify && words != kLogReplay) command.get_option("--archive")->group("");
  }
  if (words == kLogVerify) {
    command.add_option("--head", evidence_.head_files, "Compare the archive with a head that you have stored")
        ->allow_extra_args(false)
        ->type_name("FILE");
    command.add_option("--claim", evidence_.claim_file, "Claim that connects the archive with a newer head")
        ->type_name("FILE");
  }
  for (CLI::App* below : command.get_subcommands({})) add_below(*below, with_word(words, *below));
}

int ArchiveOption::run(const CLI::App& app, Session& session) const {
  if (!folder_ || folder_->empty()) return session.misuse("give the folder of the archive: --archive DIR");
  if (!evidence_.claim_file.empty() && evidence_.head_files.empty())
    return session.misuse("--claim proves nothing without a head that you have stored: --head FILE");
  const CLI::App* command = &app;
  std::string words;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    words = with_word(words, *command);
  }
  if (!reads_archives(*command, words))
    return session.misuse(printable("\"skein {}\" cannot read an archive: it needs a running daemon", words));
  if (const std::string flag = words == kLogVerify ? flag_for_managers(*command) : ""; !flag.empty())
    return session.misuse(printable("{} cannot be used with --archive", flag));
  const Result<std::shared_ptr<const ArchivedLog>> archive = ArchivedLog::open(*folder_);
  if (!archive) return session.complain(printable("Error: {}", archive.refusal().text));
  if (words == kLogVerify) return verify_archive(session, **archive, evidence_);
  if (words == kLogReplay) return show_archive_replay(session, **archive);
  const Result<std::shared_ptr<Gateway>> gateway = open_archive_gateway(*archive);
  if (!gateway)
    return session.complain(
        printable("Error: cannot compute the state at the end of the archive: {}. For earlier "
                  "moments, copy the files before that place to another folder",
                  gateway.refusal().text));
  if (const CLI::Option* at = command->get_option_no_throw("--at"); at == nullptr || at->count() == 0)
    session.console.err << printable("Note: {}\n", (*archive)->missing(next((*archive)->last())).text);
  return run_served(session, *gateway);
}

}  // namespace skein::cli
