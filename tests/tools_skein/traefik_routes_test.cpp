// Which route labels Traefik's labels become in a migration, and which are refused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/migration_plan.h"
#include "tools/skein/migrate/migration_table.h"
#include "tools/skein/migrate/traefik_files.h"

namespace skein::cli {
namespace {

using testing::HasSubstr;
using testing::StartsWith;
using HttpLabels = std::vector<std::string>;  // KEY=VALUE, without "traefik.http."

struct TraefikRoutesTest : testing::Test {
  EngineListing from{.id = "old", .hostname = "old1", .in_swarm = true, .is_manager = true};
  EngineListing to{.id = "new", .hostname = "new1", .in_swarm = true, .is_manager = true};
  MigrationChoice choice;

  TraefikRoutesTest() {
    from.services.push_back(Json::parse(R"({"Spec":{"Name":"proxy",
      "Labels":{"traefik.http.middlewares.to-https.redirectScheme.scheme":"https"},
      "TaskTemplate":{"ContainerSpec":{"Image":"traefik:v3.1@sha256:1",
        "Args":["--providers.swarm.exposedByDefault=false",
        "--entryPoints.web.address=:8000","--entrypoints.secure.address",":443","--entrypoints.vpn.address=:8443"]}},
      "EndpointSpec":{"Ports":[{"TargetPort":8000,"PublishedPort":80},{"TargetPort":443,"PublishedPort":443},
        {"TargetPort":8443,"PublishedPort":8443}]}}})"));
  }
  Json& proxy() { return from.services[0]["Spec"]["TaskTemplate"]["ContainerSpec"]; }

  void add(const std::string& name, const HttpLabels& typed) {
    Json labels{{"traefik.enable", "true"}, {"traefik.http.services." + name + ".loadbalancer.server.port", "8080"}};
    for (const std::string& label : typed)
      labels["traefik.http." + label.substr(0, label.find('='))] = label.substr(label.find('=') + 1);
    from.services.push_back(Json{{"Spec", Json{{"Name", name}, {"Labels", labels}}}});
  }
  MigrationStep step(const std::string& name) {
    const auto steps = plan_migration(from, to, choice);
    const auto found = std::ranges::find(*steps, name, &MigrationStep::name);
    return found == steps->end() ? MigrationStep{.kind = ObjectKind::image} : *found;
  }
  // The labels that it gets, or why it gets none.
  std::string result(const std::string& name = "web") {
    const MigrationStep found = step(name);
    if (found.state != MigrationStep::State::wanted) return state_name(found.state) + (": " + found.note);
    std::string text;
    for (const auto& [key, value] : part(found.body, "Labels").items())
      text += (key.starts_with("skein.http.") ? key.substr(11) : key) + "=" + value.get<std::string>() + " ";
    return text;
  }
  std::string of(const HttpLabels& labels) {
    from.services.resize(1);
    add("web", labels);
    return result();
  }
  std::string of_secure(const std::string& rule, HttpLabels more = {}) {
    more.insert(more.end(), {"routers.s.rule=" + rule, "routers.s.tls.certresolver=le"});
    return of(more);
  }
  std::string with_middleware(const std::string& definition) {
    return of_secure("Host(`a.example`)", {"routers.s.middlewares=m@docker", "middlewares.m." + definition});
  }
};

TEST_F(TraefikRoutesTest, APairOfRoutersBecomesOneRoute) {
  const HttpLabels plain{"routers.p.rule=Host(`A.example`)", "routers.p.entrypoints=web"};
  EXPECT_EQ(of(plain), "host=a.example https=off port=8080 ");
  EXPECT_EQ(of_secure("Host(`a.example`)", plain), "host=a.example https=optional port=8080 ");
  for (const std::string name : {"to-https", "unknown@file"})
    EXPECT_EQ(of_secure("Host(`a.example`)", {plain[0], plain[1], "routers.p.middlewares=" + name}),
              "host=a.example port=8080 ");
  EXPECT_THAT(step("web").note, HasSubstr("router p becomes a redirect"));
  of_secure("Host(`a.example`)", {plain[0], plain[1], "routers.p.middlewares=to-https"});
  EXPECT_THAT(step("web").note, Not(HasSubstr("becomes")));
  EXPECT_THAT(result("proxy"), StartsWith("left out: Skein's routes replace it"));
  EXPECT_THAT(step("web").note, HasSubstr("skein.http.host=a.example skein.http.port=8080"));
  choice.keeps_traefik = true;
  EXPECT_THAT(result(), StartsWith("traefik.enable=true"));
  EXPECT_EQ(step("proxy").state, MigrationStep::State::wanted);
}

TEST_F(TraefikRoutesTest, RulesOfBothVersionsAreRead) {
  EXPECT_EQ(of_secure("Host(`a`,`b`) && PathPrefix(`/x`, `/y/`)"), "host=a,b path=/x,/y port=8080 ");
  EXPECT_EQ(of_secure("Host(\"a\") || Host(`b`) && (PathPrefix(`/x`))"),
            "host=a port=8080 route2.host=b route2.path=/x route2.port=8080 ");
  for (const auto& [rule, why] :
       std::vector<std::pair<std::string, std::string>>{{"Host(`a`) && Path(`/x`)", "uses Path()"},
                                                        {"Host(`a`) && ClientIP(`10.0.0.0/8`)", "uses ClientIP()"},
                                                        {"Host(`a`) && !PathPrefix(`/admin`)", "has a negation"},
                                                        {"Host(`a`) || PathPrefix(`/x`)", "names no host"},
                                                        {"Host(`a,b`)", "has a host that is no plain name"},
                                                        {"Host(`a`", "is malformed"}})
    EXPECT_THAT(of_secure(rule), StartsWith("not possible: router s: its rule " + why));
}

TEST_F(TraefikRoutesTest, MiddlewaresAreKeptOrRefusedByName) {
  EXPECT_EQ(with_middleware("ipWhiteList.sourceRange=10.0.0.0/8, ::1"),
            "allow=10.0.0.0/8,::1 host=a.example port=8080 ");
  EXPECT_EQ(with_middleware("compress=true"), "host=a.example port=8080 ");
  EXPECT_THAT(step("web").note, HasSubstr("left out: middleware m (compress)"));
  EXPECT_THAT(with_middleware("forwardauth.address=http://auth"),
              HasSubstr("middleware m (forwardauth) cannot be kept"));
  EXPECT_THAT(with_middleware("chain.middlewares=sso@file"), HasSubstr("middleware sso@file is not defined"));
  EXPECT_THAT(with_middleware("chain.middlewares=m"), HasSubstr("more than 100 middlewares"));
  EXPECT_THAT(with_middleware("ipallowlist.ipstrategy.depth=2"), HasSubstr("has the option ipstrategy.depth"));
  EXPECT_THAT(with_middleware("stripprefix.prefixes=/x"), HasSubstr("it strips /x"));
  EXPECT_EQ(
      of_secure("Host(`a`) && PathPrefix(`/x`)", {"routers.s.middlewares=m", "middlewares.m.stripprefix.prefixes=/x"}),
      "host=a path=/x port=8080 strip-path=true ");
  EXPECT_THAT(of_secure("Host(`a`)", {"routers.s.tls.options=clients@file"}), HasSubstr("option tls.options"));
  EXPECT_EQ(of_secure("Host(`a`)", {"services.web.loadbalancer.server.scheme=https"}),
            "host=a port=8080 protocol=https ");
  EXPECT_EQ(with_middleware("rateLimit.average=10"), "host=a.example port=8080 rate-limit=10/1s ");
}

TEST_F(TraefikRoutesTest, HeadersBecomeLabels) {
  EXPECT_EQ(
      of_secure("Host(`a`)", {"routers.s.middlewares=outer,inner", "middlewares.outer.headers.frameDeny=true",
                              "middlewares.inner.headers.customFrameOptionsValue=SAMEORIGIN",
                              "middlewares.inner.headers.stsSeconds=60", "middlewares.inner.headers.stsPreload=true",
                              "middlewares.inner.headers.customRequestHeaders.X-A=",
                              "middlewares.inner.headers.customResponseHeaders.X-B=C"}),
      "host=a port=8080 request-header.x-a= response-header.strict-transport-security=max-age=60; preload "
      "response-header.x-b=C response-header.x-frame-options=DENY ");
  EXPECT_THAT(with_middleware("headers.accessControlAllowOriginList=*"),
              HasSubstr("has the option accesscontrolallowo"));
}

TEST_F(TraefikRoutesTest, ARedirectOfAWholeHostBecomesARoute) {
  const auto with = [&](const std::string& regex, const std::string& replacement) {
    return of_secure("Host(`a.test`) || Host(`www.a.test`)",
                     {"routers.s.middlewares=m", "middlewares.m.redirectregex.regex=" + regex,
                      "middlewares.m.redirectregex.replacement=" + replacement});
  };
  const std::string both = "host=a.test port=8080 route2.host=www.a.test route2.redirect=https://a.test ";
  EXPECT_EQ(with("^https?://www\\.(.+)", "https://${1}"), both);
  EXPECT_EQ(with("^https:\\/\\/www.a.test\\/(.*)", "https://a.test/$1"), both);
  EXPECT_EQ(with("^https?://(?:www\\.)?([^/]+)(.*)$", "https://${1}${2}"), both);
  EXPECT_THAT(with("^https://(.*)/.well-known/(card|cal)dav", "https://$1/dav/"), HasSubstr("depends on the path"));
  EXPECT_THAT(with("^https://([^/]+)/$", "https://$1/lists"), HasSubstr("does not keep the path"));
}

TEST_F(TraefikRoutesTest, TheFilesOfTraefikAreRead) {
  proxy()["Env"] = Json::array({"OFFICE=10.0.0.0/8"});
  const std::string rules = R"yaml(
http:
  routers: {admin: {rule: "Host(`b`) && PathPrefix(`/admin`)", middlewares: [office], service: web@swarm}}
  middlewares:
    safe: {chain: {middlewares: [small, frames]}}
    small: {compress: {}}
    office: {ipAllowList: {sourceRange: ['{{ env "OFFICE" }}', "::1"]}}
    token: {headers: {customRequestHeaders: {Authorization: Bearer hunter2}}}
tls: {options: {modern: {minVersion: VersionTLS13}, clients: {clientAuth: {caFiles: [a]}}}}
)yaml";
  const FileContents files{{"/etc/traefik/traefik.toml",
                            "[entryPoints.secure]\naddress = ':443'\nhttp.middlewares = ['safe@file']\n"
                            "[providers.swarm]\n[providers.file]\ndirectory = '/rules'\n"},
                           {"/rules/a.yml", rules},
                           {"/rules/b.toml", "[http.middlewares.frames.headers]\nframeDeny = true\n"}};
  choice.traefik_files["proxy"] = traefik_files_of(from.services[0], [&](const std::string& path) {
    FileContents below = files;
    std::erase_if(below, [&](const auto& each) { return !each.first.starts_with(path); });
    return Result<FileContents>{below};
  });
  EXPECT_EQ(of_secure("Host(`a`)", {"routers.s.middlewares=office@file", "routers.s.tls.options=modern@file"}),
            "allow=10.0.0.0/8,::1 host=a port=8080 response-header.x-frame-options=DENY ");
  EXPECT_THAT(of_secure("Host(`a`)", {"routers.s.tls.options=clients@file"}), HasSubstr("option tls.options"));
  EXPECT_THAT(of_secure("Host(`a`)", {"routers.s.middlewares=token@file"}),
              AllOf(HasSubstr("would show in a label"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(of_secure("Host(`b`)"), HasSubstr("router admin of the files of proxy"));
}

TEST_F(TraefikRoutesTest, PasswordsBecomeASecret) {
  EXPECT_EQ(with_middleware("basicauth.users=ana:$2y$05$x,bo:$6$y"), "host=a.example passwords=m-passwords port=8080 ");
  EXPECT_EQ(step("m-passwords").content, "ana:$2y$05$x\nbo:$6$y\n");
  EXPECT_THAT(with_middleware("basicauth.users=ana:$apr1$hash"), HasSubstr("add --secret m-passwords=FILE"));
  EXPECT_THAT(result(), Not(HasSubstr("$hash")));
  choice.given_secrets = {"m-passwords"};
  EXPECT_EQ(result(), "host=a.example passwords=m-passwords port=8080 ");
  EXPECT_EQ(step("m-passwords").kind, ObjectKind::secret);
  EXPECT_EQ(step("m-passwords").content, "");
}

TEST_F(TraefikRoutesTest, NoPageLosesItsProtection) {
  const auto with_admin = [&](const std::string& prefix, const std::string& more) {
    return of_secure("Host(`a`)",
                     {"routers.admin.rule=Host(`a`) && PathPrefix(`" + prefix + "`)", "routers.admin.tls=true",
                      "routers.admin.middlewares=m", "middlewares.m.basicauth.users=ana:$5$x", more});
  };
  EXPECT_EQ(with_admin("/admin/", "routers.s.priority=1"),
            "host=a port=8080 route2.host=a route2.passwords=m-passwords route2.path=/admin route2.port=8080 ");
  EXPECT_THAT(with_admin("/admin", "routers.s.priority=1"), HasSubstr("also protects paths like /admin.php"));
  EXPECT_THAT(with_admin("/admin/", "routers.s.priority=100"), HasSubstr("no lower priority"));
  EXPECT_THAT(with_admin("/admin/", "routers.admin.middlewares=sso@file"), StartsWith("not possible: router admin"));
  of_secure("Host(`a`)");
  add("guard", {"routers.g.rule=Host(`a`) && PathPrefix(`/admin/`)", "routers.g.service=web@swarm"});
  EXPECT_THAT(result(), HasSubstr("router g: it leads here"));
}

TEST_F(TraefikRoutesTest, NoServiceGetsTheGuardedPathsOfARefusedOne) {
  const auto beside = [&](const std::string& rule, const std::string& more) {
    of_secure("Host(`a`) && PathPrefix(`/shop/`)");
    add("admin", {"routers.g.rule=" + rule, "routers.g.tls=true", more});
    EXPECT_THAT(result("admin"), StartsWith("not possible"));
    return result();
  };
  const std::string login = "routers.g.middlewares=sso@file", kept = "host=a path=/shop port=8080 ";
  EXPECT_THAT(beside("Host(`a`) && PathPrefix(`/shop/admin/`)", login),
              HasSubstr("router g of admin, which is refused"));
  EXPECT_THAT(beside("Host(`A`) && PathRegexp(`admin`)", login), HasSubstr("router g of admin, which is refused"));
  EXPECT_EQ(beside("Host(`a`) && PathPrefix(`/shopping/`)", login), kept);
  EXPECT_EQ(beside("Host(`b`)", login), kept);
  EXPECT_EQ(beside("Host(`a`) && PathRegexp(`open`)", "routers.g.priority=1"), kept);
}

TEST_F(TraefikRoutesTest, TheEntryPointsAreThoseOfTraefiksFlags) {
  EXPECT_THAT(of_secure("Host(`a`)", {"routers.s.entrypoints=vpn"}), HasSubstr("nor HTTPS on 443"));
  proxy()["Args"].push_back("--entrypoints.secure.http.middlewares=sso@file");
  EXPECT_THAT(of_secure("Host(`a`)"), HasSubstr("middleware sso@file"));
  proxy()["Args"].push_back("--providers.swarm.constraints=Label(`zone`, `public`)");
  EXPECT_THAT(result(), StartsWith("traefik.enable=true")) << "this Traefik does not serve it";
  proxy()["Mounts"] = Json::parse(R"([{"Target":"/etc/traefik/traefik.yml"}])");
  EXPECT_THAT(result(), HasSubstr("--traefik-entrypoints"));
  choice.traefik_entries = *parse_entry_points({"secure=443"});
  EXPECT_EQ(result(), "host=a port=8080 ");
  EXPECT_FALSE(parse_entry_points({"secure=8443"}));
}

}  // namespace
}  // namespace skein::cli
