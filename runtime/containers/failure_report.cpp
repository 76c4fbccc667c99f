#include "runtime/containers/failure_report.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

constexpr std::size_t kLineMax = 256, kHealthOutputMax = 1024;
constexpr const char* kReportSwitch = "skein.failure-output";

// "some avg10=1.23 ..." -> 1.23; 0 where the kernel does not measure it.
double pressure_of(const char* resource) {
  std::ifstream file{std::string{"/proc/pressure/"} + resource};
  std::string word;
  if (!(file >> word >> word) || !word.starts_with("avg10=")) return 0;
  return std::strtod(word.c_str() + 6, nullptr);
}

std::uint64_t available_memory() {
  std::ifstream file{"/proc/meminfo"};
  std::uint64_t kibibytes = 0;
  for (std::string name, rest; file >> name; std::getline(file, rest))
    if (name == "MemAvailable:") return file >> kibibytes ? kibibytes * 1024 : 0;
  return 0;
}

bool is_switched_off(const AssignedTask& task) {
  const auto says_no = [](const Label& label) { return label.key() == kReportSwitch && label.value() == "false"; };
  return std::ranges::any_of(task.service_labels(), says_no) ||
         std::ranges::any_of(task.spec().container().labels(), says_no);
}

void add_output(const ContainerRecord& container, const ContainerDirectory& containers, int lines,
                TaskFailureDescribed& out) {
  LogQuery query;
  query.tail = static_cast<std::uint64_t>(lines);
  const auto take = [&out](const LogLine& line) {
    OutputLine& told = *out.add_output();
    told.set_error_stream(line.error_stream);
    told.set_text(bounded_text(line.text.substr(0, line.text.find_last_not_of("\r\n") + 1), kLineMax));
    return true;
  };
  (void)containers.logs(container.id, query, take, [] { return false; });  // refused: its driver keeps none here
}

}  // namespace

std::shared_ptr<const TaskFailureDescribed> describe_failure(const ContainerRecord& container,
                                                             const ContainerDirectory& containers, int lines,
                                                             std::int64_t keep_ns) {
  const bool unhealthy = container.health && container.health->health == Health::unhealthy;
  const bool failed = container.exit_code != 0 || container.oom_killed || unhealthy;
  if (!container.task || is_standalone(container) || !failed) return nullptr;
  auto out = std::make_shared<TaskFailureDescribed>();
  out->set_memory_available_bytes(available_memory());
  out->set_memory_pressure_percent(pressure_of("memory"));
  out->set_cpu_pressure_percent(pressure_of("cpu"));
  out->set_io_pressure_percent(pressure_of("io"));
  if (lines <= 0 || keep_ns <= 0 || is_switched_off(*container.task)) return out;
  out->set_keep_ns(keep_ns);
  if (container.health && !container.health->last.empty() && container.health->last.back().exit_code != 0)
    out->set_health_output(bounded_text(trimmed(container.health->last.back().output), kHealthOutputMax));
  add_output(container, containers, lines, *out);
  return out;
}

}  // namespace skein
