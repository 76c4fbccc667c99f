#include "runtime/api/json/image_json.h"

#include "runtime/input/json_text.h"

namespace skein {
namespace {

Json pairs_json(const std::vector<std::pair<std::string, std::string>>& pairs) {
  Json out = Json::object();
  for (const auto& [key, value] : pairs) out[key] = value;
  return out;
}

Json set_json(const std::vector<std::string>& names) {
  Json out = Json::object();
  for (const std::string& name : names) out[name] = Json::object();
  return out;
}

Json texts_or_null(const std::vector<std::string>& texts) { return texts.empty() ? Json(nullptr) : Json(texts); }

Json config_json(const ImageConfig& config) {
  Json out{{"Hostname", ""}, {"Domainname", ""}, {"User", config.user}, {"Image", ""}};
  for (const char* of_containers : {"AttachStdin", "AttachStdout", "AttachStderr", "Tty", "OpenStdin", "StdinOnce"})
    out[of_containers] = false;
  if (!config.exposed_ports.empty()) out["ExposedPorts"] = set_json(config.exposed_ports);
  out["Env"] = texts_or_null(config.env);
  out["Cmd"] = texts_or_null(config.cmd);
  if (!config.healthcheck_json.empty()) out["Healthcheck"] = ordered_json_or_null(config.healthcheck_json, kStoredJson);
  out["Volumes"] = config.volumes.empty() ? Json(nullptr) : set_json(config.volumes);
  out["WorkingDir"] = config.working_dir;
  out["Entrypoint"] = texts_or_null(config.entrypoint);
  out["Labels"] = config.labels.empty() ? Json(nullptr) : pairs_json(config.labels);
  out["OnBuild"] = nullptr;
  put(out, "StopSignal", config.stop_signal);
  return out;
}

}  // namespace

Json image_summary(const Image& image) {
  return Json{{"Id", image.id},
              {"ParentId", image.parent},
              {"RepoTags", image.tags},
              {"RepoDigests", image.digests},
              {"Created", image.created_s},
              {"Size", image.size_bytes},
              {"SharedSize", -1},
              {"VirtualSize", image.size_bytes},
              {"Labels", pairs_json(image.config.labels)},
              {"Containers", -1}};
}

Json image_to_json(const Image& image) {
  Json out{{"Id", image.id}, {"RepoTags", image.tags}, {"RepoDigests", image.digests}, {"Parent", image.parent}};
  out["Comment"] = image.comment;
  out["Created"] = image.created;
  out["DockerVersion"] = "";
  out["Author"] = image.author;
  out["Config"] = config_json(image.config);
  const Json stored = ordered_json_or_null(image.config_json, kStoredJson);
  for (const char* of_builds : {"OnBuild", "Shell"})
    if (stored.contains(of_builds) && stored[of_builds].is_array()) out["Config"][of_builds] = stored[of_builds];
  out["Architecture"] = image.architecture;
  put(out, "Variant", image.variant);
  out["Os"] = image.os;
  out["Size"] = image.size_bytes;
  out["VirtualSize"] = image.size_bytes;
  out["GraphDriver"] = Json{{"Data", nullptr}, {"Name", "overlay2"}};
  out["RootFS"] = Json{{"Type", "layers"}, {"Layers", image.diff_ids}};
  out["Metadata"] = Json{{"LastTagTime", image.last_tagged.empty() ? Json(time_json(0)) : Json(image.last_tagged)}};
  return out;
}

}  // namespace skein
