#include "tools/skein/build/build_client.h"

#include <fcntl.h>

#include <array>
#include <istream>
#include <iterator>
#include <ostream>
#include <set>
#include <streambuf>
#include <utility>

#include "events/base/files.h"
#include "events/base/text_encoding.h"
#include "events/base/text_file.h"
#include "runtime/build/build_extras.h"
#include "runtime/build/build_plan.h"
#include "runtime/build/file_listing.h"
#include "runtime/build/remote_source.h"
#include "runtime/containers/files/archive_packer.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/byte_pipe.h"
#include "tools/skein/flags/credentials.h"

namespace skein::cli {
namespace {

// The body of the request. If its source fails, the stream goes bad, so that the daemon gets no part as the whole.
class BuildBody : public std::streambuf {
 public:
  explicit BuildBody(ByteSource source) : source_{std::move(source)} {}
  std::istream& stream() { return stream_; }
  const Result<void>& outcome() const { return outcome_; }

 private:
  int_type underflow() override {
    const auto count = source_(block_.data(), block_.size());
    if (!count) {
      outcome_ = count.refusal();
      stream_.setstate(std::ios::badbit);
    }
    if (!count || *count == 0) return traits_type::eof();
    setg(block_.data(), block_.data(), block_.data() + *count);
    return traits_type::to_int_type(block_.front());
  }

  ByteSource source_;
  std::array<char, std::size_t{64} << 10> block_{};
  std::istream stream_{this};
  Result<void> outcome_;
};

// Empty: it is no file.
std::string dockerfile_path(const BuildOrder& order) {
  if (order.dockerfile_text || order.dockerfile == "-") return {};
  if (!order.dockerfile.empty()) return order.dockerfile;
  const std::string usual = order.context + "/Dockerfile", lower = order.context + "/dockerfile";
  return !path_exists(usual) && path_exists(lower) ? lower : usual;
}

Result<std::set<std::string>> context_names(const std::string& context, const std::string& dockerfile) {
  const bool has_own_rules = !dockerfile.empty() && path_exists(dockerfile + ".dockerignore");
  const std::string path = has_own_rules ? dockerfile + ".dockerignore" : context + "/.dockerignore";
  const auto text = path_exists(path) ? read_bytes(path) : std::string{};
  const auto rules = text ? build::IgnoreRules::parse(*text) : text.refusal();
  if (!rules) return invalid(path + ": " + rules.refusal().text);
  build::GlobMatcher matcher;
  std::size_t listed_bytes = 0;
  const auto files = build::list_files(context, "/", {{&*rules}, matcher, listed_bytes});
  if (!files) return invalid("cannot read the build context " + context + ": " + files.refusal().text);
  std::set<std::string> names;
  for (const build::ListedFile& file : *files) names.insert(file.name);
  return names;
}

Result<void> pack_context(const std::string& context, const std::set<std::string>& names,
                          const ArchivePacker::Sink& sink) {
  const UniqueFd folder = open_in_root(context, "/", O_RDONLY | O_DIRECTORY);
  ArchivePacker packer{
      sink, {.leaves_out = [&names](const std::string& name) { return !names.contains(name); }, .keeps_links = true}};
  auto added = packer.add_content(folder.get());
  return added ? packer.finish() : added;
}

// Only for the registries that the Dockerfile names. A faulty one is refused here, before its context is sent.
Result<void> add_logins(const Terminal& console, const BuildOrder& order, build::BuildExtras& extras) {
  const auto file = build::parse_dockerfile(extras.dockerfile.value_or(""));
  if (!file) return file.refusal();
  build::WordExpander words{file->escape};
  auto plan = build::plan_build(*file, {order.target, order.platform, order.arguments}, words);
  if (!plan) return plan.refusal();
  for (build::PlannedStage& stage : plan->stages) {
    if (!stage.is_needed) continue;
    if (!stage.parent && stage.base != "scratch") stage.other_images.push_back(stage.base);
    for (const std::string& image : stage.other_images)
      if (!extras.logins.contains(registry_of(image)))
        extras.logins[registry_of(image)] = registry_auth_for(console, image);
  }
  return {};
}

std::string build_path(const BuildOrder& order, std::size_t extras_bytes) {
  std::string path = "/build?forcerm=1&extras=" + std::to_string(extras_bytes);
  const auto add = [&path](const char* key, const std::string& value) {
    if (!value.empty()) path += std::string{"&"} + key + "=" + percent_encode(value);
  };
  for (const std::string& tag : order.tags) add("t", tag);
  for (const std::string& host : order.hosts) add("extrahosts", host);
  add("buildargs", dump(Json(order.arguments)));
  add("labels", dump(Json(order.labels)));
  add("cachefrom", dump(Json(order.cache_from)));
  add("target", order.target);
  add("platform", order.platform);
  add("networkmode", order.network);
  add("nocache", order.no_cache ? "1" : "");
  add("pull", order.pull ? "1" : "");
  if (is_remote_context(order.context)) add("remote", order.context);
  if (is_remote_context(order.context)) add("dockerfile", order.dockerfile);
  return path;
}

// The daemon colours what a step writes to its second stream.
std::string step_output(const Json& line) {
  constexpr std::string_view kRed = "\x1b[91m", kPlain = "\x1b[0m";
  std::string text = line.value("stream", std::string{});
  if (text.starts_with(kRed) && text.ends_with(kPlain))
    return text.substr(kRed.size(), text.size() - kRed.size() - kPlain.size());
  if (!line.contains("status") || line.contains("progress")) return text;
  return (line.contains("id") ? line.value("id", std::string{}) + ": " : "") + line.value("status", std::string{}) +
         "\n";
}

Result<std::string> follow_build(Session& session, const EngineClient::Call& call, bool quiet) {
  std::string image, error, unseen;
  const auto done = session.engine().lines(call, [&](const Json& line) {
    if (line.contains("aux")) image = line["aux"].value("ID", image);
    error = line.value("error", error);
    if (quiet)
      unseen += step_output(line);
    else
      session.console.out << Printable::lines(step_output(line)) << std::flush;
    return true;
  });
  if (!done) return done.refusal();
  if (error.empty() && !image.empty()) return image;
  session.console.err << Printable::lines(unseen);
  return invalid(error.empty() ? "the build has ended without an image" : error);
}

}  // namespace

bool is_remote_context(const std::string& context) { return build::is_http_url(context) || build::is_git_url(context); }

Result<std::string> send_build(Session& session, const BuildOrder& order) {
  const bool is_remote = is_remote_context(order.context);
  const std::string dockerfile = is_remote ? "" : dockerfile_path(order);
  build::BuildExtras extras{order.dockerfile_text, order.secrets, {}};
  if (order.dockerfile == "-") extras.dockerfile = std::string{std::istreambuf_iterator<char>{session.console.in}, {}};
  auto names = is_remote ? std::set<std::string>{} : context_names(order.context, dockerfile);
  if (!names) return names.refusal();
  if (!dockerfile.empty()) {
    auto text = read_bytes(dockerfile);
    if (!text) return text;
    extras.dockerfile = *std::move(text);
  }
  if (auto added = extras.dockerfile ? add_logins(session.console, order, extras) : Result<void>{}; !added)
    return added.refusal();
  const std::string head = build::write_extras(extras);
  if (const auto fine = build::read_extras(head); !fine) return fine.refusal();
  BuildBody body{images::piped([&](const images::ByteSink& sink) {
    return sink(head) && !is_remote ? pack_context(order.context, *names, sink) : Result<void>{};
  })};
  auto image = follow_build(session,
                            {.method = "POST",
                             .path = build_path(order, head.size()),
                             .upload = &body.stream(),
                             .content_type = "application/x-tar"},
                            order.quiet);
  if (!body.outcome()) return invalid("cannot read the build context: " + body.outcome().refusal().text);
  return image;
}

}  // namespace skein::cli
