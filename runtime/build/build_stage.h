// A stage of a Dockerfile during the build: the image so far, and the configuration of the next one.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "runtime/build/build_words.h"
#include "runtime/build/image_builder.h"

namespace skein::build {

inline constexpr const char* kNoRun = "#(nop) ";  // marks steps that run no command

struct ImageBuilder::Stage {
  std::size_t number = 0;
  std::string image;                // id of the last image; empty: none yet
  std::vector<std::string> layers;  // its diff ids
  nlohmann::json config = nlohmann::json::object();
  Variables arguments;  // ARGs that have a value, unless a later ENV has set it
  std::string author;
  bool has_command = false;
  std::size_t history_bytes = 0;  // of the steps of this stage

  void set_image(const Image& to) {
    image = to.id;
    layers = to.diff_ids;
  }
  std::vector<std::string> shell() const {
    const bool is_set = config.contains("Shell") && config["Shell"].is_array() && !config["Shell"].empty();
    return is_set ? config["Shell"].get<std::vector<std::string>>() : std::vector<std::string>{"/bin/sh", "-c"};
  }
  std::vector<std::string> env() const {
    return config.contains("Env") && config["Env"].is_array() ? config["Env"].get<std::vector<std::string>>()
                                                              : std::vector<std::string>{};
  }
  Variables variables() const {
    Variables all = arguments;
    all.merge(variables_of(env()));
    return all;
  }
  // Absolute and clean.
  std::string path_of(const std::string& typed) const {
    return clean_path(typed.starts_with('/') ? typed : config.value("WorkingDir", "") + "/" + typed);
  }
};

}  // namespace skein::build
