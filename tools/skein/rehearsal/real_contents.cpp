#include "tools/skein/rehearsal/real_contents.h"

#include <string_view>
#include <utility>

namespace skein::cli {
namespace {

Command comparison_of(bool secret, const File& real, const std::string& content, const std::string& data) {
  Command command;
  const auto fill = [&](auto& body) {
    body.set_expected_revision(real.revision());
    *body.mutable_spec() = real.spec();
    body.set_has_data(true);
    body.set_data(data);
    body.set_compare_with(content);
  };
  if (secret) {
    fill(*command.mutable_relabel_secret());
    command.mutable_relabel_secret()->set_secret_id(real.id());
  } else {
    fill(*command.mutable_relabel_config());
    command.mutable_relabel_config()->set_config_id(real.id());
  }
  return command;
}

Result<bool> equals_real_content(ControlClient& client, bool secret, const File& file, const std::string& content,
                                 const std::string& data) {
  const auto cannot_tell = [&](Errc code, const std::string& why) {
    return Refusal{code, "cannot tell whether " + std::string{secret ? "secret " : "config "} + file.spec().name() +
                             " has this content: " + why};
  };
  control::Question question;
  question.set_kind(secret ? control::SECRETS : control::CONFIGS);
  question.add_typed(file.spec().name());
  const auto answer = client.ask(question);
  if (!answer) return cannot_tell(answer.refusal().code, answer.refusal().text);
  const File* real = answer->files().empty() ? nullptr : &answer->files(0);
  if (real == nullptr || (real->spec().payload() != content && !real->has_versions()))
    return cannot_tell(Errc::failed_precondition, "it was removed from the cluster since the moment of the copy");
  const auto outcome = client.submit(comparison_of(secret, *real, content, data));
  if (outcome || outcome.refusal().code == Errc::invalid) return static_cast<bool>(outcome);
  return cannot_tell(outcome.refusal().code, outcome.refusal().text);
}

}  // namespace

Rehearsal::Compare compare_by(ControlClient& client) {
  return [&client](bool secret, const File& file, const std::string& content, const std::string& data) {
    return equals_real_content(client, secret, file, content, data);
  };
}

Rehearsal::Compare compare_at(std::string host) {
  constexpr std::string_view kDockerSocket = "/docker.sock";
  if (host.ends_with(kDockerSocket)) host = host.substr(0, host.size() - kDockerSocket.size()) + "/control.sock";
  return [host = std::move(host)](bool secret, const File& file, const std::string& content,
                                  const std::string& data) -> Result<bool> {
    const auto client = ControlClient::to(host);
    if (!client) return client.refusal();
    return equals_real_content(**client, secret, file, content, data);
  };
}

}  // namespace skein::cli
