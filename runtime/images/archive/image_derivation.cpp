#include "runtime/images/archive/image_derivation.h"

#include <nlohmann/json.hpp>

#include "runtime/images/digest.h"
#include "runtime/images/json_read.h"
#include "runtime/images/manifest.h"

namespace skein::images {
namespace {

using nlohmann::json;

// The configuration of an image without a base.
json empty_document() {
  const Platform here = this_platform();
  json document = {{"architecture", here.architecture},
                   {"os", here.os},
                   {"history", json::array()},
                   {"rootfs", {{"type", "layers"}, {"diff_ids", json::array()}}}};
  if (!here.variant.empty()) document["variant"] = here.variant;
  return document;
}

Result<json> base_document(Content& content, const std::string& base) {
  if (base.empty()) return empty_document();
  auto text = content.blobs().read(base);
  if (!text) return text.refusal();
  return read_json(*text, kStoredJson);
}

void add_step(const DerivedImage& wanted, const std::string& created, json& document) {
  json step = {{"created", created}, {"created_by", wanted.created_by}};
  if (!wanted.comment.empty()) step["comment"] = wanted.comment;
  if (!wanted.author.empty()) step["author"] = wanted.author;
  if (!wanted.layer && wanted.layer_files.empty()) step["empty_layer"] = true;
  if (!document["history"].is_array()) document["history"] = json::array();
  document["history"].push_back(std::move(step));
}

// The diff id of the stored layer in `directory`, which must lie on the layers `below`.
Result<std::string> stored_layer(Content& content, const std::string& directory, std::vector<std::string> below,
                                 Lease& lease) {
  const std::size_t place = below.size();
  const auto index = content.index();
  for (const auto& [id, document] : index->documents) {
    if (document->chains.size() <= place || content.layers().directory(document->chains[place]) != directory) continue;
    below.push_back(document->image.diff_ids[place]);
    const std::string& chain = document->chains[place];
    lease.add(chain);
    if (chain_of(below).back() != chain || !content.layers().has(chain)) break;
    return below.back();
  }
  return Refusal{Errc::not_found, "the layer to be shared is missing"};
}

}  // namespace

Result<std::string> derive_image(Content& content, const DerivedImage& wanted, const std::vector<std::string>& names,
                                 const std::string& created) {
  const auto index = content.index();
  if (!wanted.base.empty() && !index->documents.contains(wanted.base)) return no_such_image(wanted.base);
  if (auto usable = index->check_usable(wanted.base); !usable) return usable.refusal();
  auto document = base_document(content, wanted.base);
  if (!document) return document.refusal();
  Lease lease{content};
  json& diff_ids = (*document)["rootfs"]["diff_ids"];
  if (wanted.layer) {
    const auto chains = chain_of(diff_ids.get<std::vector<std::string>>());
    const auto named = [&](const std::string& chain) { lease.add(chain); };
    auto diff_id =
        content.layers().add(chains.empty() ? "" : chains.back(), "", wanted.layer, {named, wanted.layer_files});
    if (!diff_id) return diff_id.refusal();
    diff_ids.push_back(*diff_id);
  } else if (!wanted.layer_files.empty()) {
    const auto diff_id = stored_layer(content, wanted.layer_files, diff_ids.get<std::vector<std::string>>(), lease);
    if (!diff_id) return diff_id.refusal();
    diff_ids.push_back(*diff_id);
  }
  add_step(wanted, created, *document);
  (*document)["created"] = created;
  (*document)["config"] = parse_json(wanted.config_json);
  (*document)["comment"] = wanted.comment;
  if (!wanted.author.empty()) (*document)["author"] = wanted.author;
  document->erase("container_config");
  if (!wanted.step_json.empty()) (*document)["container_config"] = parse_json(wanted.step_json);
  NewImage image{document->dump(-1, ' ', false, json::error_handler_t::replace), "", names, {}, wanted.base, created};
  const std::string id = sha256_of(image.config);
  lease.add(id);
  if (wanted.on_id) wanted.on_id(id);
  return content.add(image);
}

}  // namespace skein::images
