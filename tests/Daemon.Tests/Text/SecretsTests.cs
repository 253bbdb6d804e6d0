using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Daemon.Watch;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Text;

/// <summary>Credentials appear in no log line, error text, configuration dump or report.</summary>
public sealed partial class SecretsTests
{
    private const string Secret = "s3cr3t";
    private const string Id = "11111111-2222-4333-8444-555555555555";

    [Theory]
    [InlineData("/v1/kv/a%20b?token=s&dc=x&keys", "/v1/kv/a%20b?token=<hidden>&dc=x&keys")]
    [InlineData("/v1/kv/a?%74oken=s", "/v1/kv/a?%74oken=<hidden>")]
    [InlineData("/v1/kv/a?dc=x;token=s;t", "/v1/kv/a?dc=x;token=<hidden>")]
    [InlineData($"/v1/kv/a?acquire={Id}", "/v1/kv/a?acquire=<hidden>")]
    [InlineData($"/v1/session/renew/{Id}", "/v1/session/renew/<hidden>")]
    [InlineData("/v1/%61cl//info/s?dc=x", "/v1/acl//info/<hidden>?dc=x")]
    [InlineData("http://u:p@host/v1/acl/clone/s", "http://u:***@host/v1/acl/clone/<hidden>")]
    [InlineData($"/v1/query/{Id}/execute", "/v1/query/<hidden>/execute")]
    [InlineData("/v1/query/web/execute", "/v1/query/web/execute")]
    [InlineData($"/v1/acl/token/{Id}/clone", "/v1/acl/token/11111111-<hidden>/clone")]
    [InlineData("/v1/acl/token/11111111%2D2222-4333-8444-555555555555", "/v1/acl/token/11111111-<hidden>")]
    [InlineData($"/v1/acl/tokens?policy={Id}", "/v1/acl/tokens?policy=11111111-<hidden>")]
    [InlineData($"/v1/acl/auth-method/{Id}", "/v1/acl/auth-method/11111111-<hidden>")]
    [InlineData($"/v1/acl/token/{Secret}", "/v1/acl/token/<hidden>")]
    [InlineData($"/v1/acl/rules/translate/{Secret}", "/v1/acl/rules/translate/<hidden>")]
    [InlineData($"/v1/agent/token/{Id}", "/v1/agent/token/<hidden>")]
    [InlineData("/v1/agent/token/acl_agent_token", "/v1/agent/token/acl_agent_token")]
    [InlineData("/v1/acl/token/self", "/v1/acl/token/self")]
    [InlineData("/v1/acl/policy/name/web", "/v1/acl/policy/name/web")]
    public void Request_target_is_redacted(string target, string expected) => Assert.Equal(expected, LogUrl.Redact(target));

    [Theory]
    [InlineData($"/v1/acl/token/{Id}", $"Cannot find token \"{Id}\"", "Cannot find token \"11111111-<hidden>\"")]
    [InlineData($"/v1/kv/a?acquire={Id}", $"invalid session \"{Id}\"", "invalid session \"11111111-<hidden>\"")]
    [InlineData($"/v1/agent/token/{Secret}?dc=x", $"Token \"{Secret}\" is unknown", "Token <hidden> is unknown")]
    [InlineData($"/v1/kv/{Id}?token=s", $"cannot write {Id}", $"cannot write {Id}")]
    [InlineData("/v1/acl/token/s", $"accessor {Id} is denied", $"accessor {Id} is denied")]
    public void Error_does_not_repeat_what_the_target_hides(string target, string error, string expected) =>
        Assert.Equal(expected, LogUrl.RedactError(error, target, LogUrl.Redact(target)));

    [Theory]
    [InlineData("Post \"https://u:p@ss@host:1/a@b?api_key=k&n=1\": EOF", "Post \"https://u:***@host:1/a@b?api_key=<hidden>&n=1\": EOF")]
    [InlineData("https://token@host", "https://***@host")]
    [InlineData("http://host:80/ is down, mail ops@example.com?", "http://host:80/ is down, mail ops@example.com?")]
    [InlineData($"{Id}.query.consul.", "<hidden>.query.consul.")]
    public void Text_is_redacted(string text, string expected) => Assert.Equal(expected, Secrets.Redact(text));

    [Theory]
    [InlineData("n1/10.0.0.1:8301", "n1/10.0.0.1:8301")]
    [InlineData("provider=aws tag_key=k secret_access_key=a/b==", "provider=aws tag_key=k secret_access_key=hidden")]
    [InlineData("provider=vsphere password = \"a \\\" b\" region=r", "provider=vsphere password=hidden region=r")]
    [InlineData("provider=aws region= secret_access_key=s", "provider=aws region=hidden")]
    [InlineData("provider=os password=two words", "provider=os password=hidden hidden")]
    [InlineData("exec=/bin/find --token abc region=r c2VjcmV0=", "exec=/bin/find hidden hidden hidden hidden")]
    [InlineData("exec=TOKEN=abc find", "exec=hidden hidden")]
    public void Join_settings_are_redacted(string address, string expected) => Assert.Equal(expected, Secrets.RedactJoinAddress(address));

    [Theory]
    [InlineData($"provider=aws secret_access_key={Secret}")]
    [InlineData($"provider=aws,secret_access_key={Secret}")]
    [InlineData($"provider = aws secret_access_key = {Secret}")]
    public async Task Join_settings_are_not_looked_up_as_host_names(string address)
    {
        var addresses = new JoinAddresses(static () => 8301, static (host, _) => throw new InvalidOperationException(host));
        ResolvedJoin resolved = Assert.Single(await addresses.ResolveAsync([address], CancellationToken.None));
        Assert.Contains("discover: ", resolved.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, resolved.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_formatter_redacts_every_value(bool json)
    {
        const string Url = $"https://user:{Secret}@host/?token={Secret}";
        using var output = new MemoryStream();
        await using (AgentLogging logging = AgentLogging.Create(new LoggingConfig { Json = json }, output))
            LogSecrets(logging.CreateLogger("agent"), new IOException(Url), Url, ["curl", Url], Id);
        string line = Encoding.UTF8.GetString(output.ToArray());
        Assert.Contains("https://user:***@host/?token=<hidden>", line, StringComparison.Ordinal);
        Assert.Contains("11111111-<hidden>", line, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, line, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuration_dump_has_no_credentials()
    {
        const string Config = $$$"""
            retry_join = ["provider=aws secret_access_key={{{Secret}}}", "provider=os password={{{Secret}}}{{", "10.0.0.9"]
            retry_join_wan = ["provider=vsphere password={{{Secret}}}"]
            start_join = ["provider=packet auth_token={{{Secret}}}"]
            ui_config { metrics_proxy { base_url = "http://{{{Secret}}}@host/?code={{{Secret}}}" } }
            check { id = "a", name = "a", interval = "1s", http = "http://u:{{{Secret}}}@host/?token={{{Secret}}}", header { Authorization = ["{{{Secret}}}"] } }
            service {
              name = "web"
              check { interval = "1s", http = "http://host/", header { X-Api-Key = ["{{{Secret}}}"], Accept = ["text/plain"] } }
            }
            """;
        string dump = Dump(Config);
        Assert.DoesNotContain(Secret, dump, StringComparison.Ordinal);
        Assert.Contains("""["provider=aws secret_access_key=hidden","provider=os password=hidden","10.0.0.9"]""", dump, StringComparison.Ordinal);
        Assert.Contains("""{"Accept":["hidden"],"X-Api-Key":["hidden"]}""", dump, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"args = [\"/bin/my check\", \"-p\", \"{Secret}\"]", """ScriptArgs":["/bin/my check","hidden","hidden"]""")]
    [InlineData($"args = [\"probe -p {Secret}\"]", """ScriptArgs":["probe hidden hidden"]""")]
    [InlineData($"docker_container_id = \"c\", args = [\"sh\", \"-c\", \"a {Secret}\"]", """ScriptArgs":["sh","hidden","hidden"]""")]
    [InlineData($"http = \"https://host:1/path?code={Secret}&{Secret}\"", "https://host:1/path?code=")]
    [InlineData($"http = \"http://user:{Secret}/x@host/path\"", "http://user:***@host/path")]
    [InlineData($"http = \"http://host/@path\", body = \"{Secret}\"", "http://host/@path")]
    [InlineData($"http = \"http://host\", header {{ X-Code = [\"{Secret}\"] }}", """X-Code":["hidden"]""")]
    [InlineData($"grpc = \"user:{Secret}@host:1/service\"", "host:1/service")]
    [InlineData($"h2ping = \"host:1?code={Secret}\"", "host:1?code=")]
    [InlineData($"tcp = \"user:{Secret}@host:1\"", "host:1")]
    public void Configuration_dump_shows_only_the_program_or_address_of_a_check(string fields, string shown)
    {
        string check = $"check {{ name = \"a\", interval = \"1s\", {fields} }}";
        string[] configs =
        [
            check, $"service {{ name = \"web\", {check} }}",
            $"service {{ name = \"web\", port = 1, connect {{ sidecar_service {{ {check} }} }} }}",
        ];

        Assert.All(configs.Select(Dump), dump =>
        {
            Assert.DoesNotContain(Secret, dump, StringComparison.Ordinal);
            Assert.Contains(shown, dump, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData($"args = [\"notify\", \"{Secret}\"]", "{\"notify\", \"hidden\"}")]
    [InlineData($"handler = \"notify {Secret}\"", "\"notify hidden\"")]
    [InlineData($"handler = \"CODE={Secret} notify\"", "\"hidden hidden\"")]
    [InlineData($"token = \"{Secret}\", key = \"a/b\"", "\"key\":\"a/b\"")]
    [InlineData($"Token = \"{Secret}\"", "\"Token\"")]
    [InlineData($"handler_type = \"http\", http_handler_config {{ header {{ X-Code = [\"{Secret}\"] }} }}", "http_handler_config")]
    [InlineData($"path = \"http://host/?code={Secret}\"", "http://host/?code=")]
    public void Error_of_a_watch_does_not_repeat_a_secret(string fields, string shown)
    {
        AgentConfig config = ConfigSetup.Server($"watches = [{{ {fields} }}]").Config;

        string error = Assert.Throws<ConfigException>(() => AgentWatches.Read(config)).Message;

        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
        Assert.Contains(shown, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"check {{ args = \"probe {Secret}\" }}")]
    [InlineData($"check {{ header {{ X-Code = \"{Secret}\" }} }}")]
    [InlineData($"services = [{{ checks = [{{ body {{ code = \"{Secret}\" }} }}] }}]")]
    [InlineData($"retry_join = \"provider=aws secret_access_key={Secret}\"")]
    [InlineData($"encrypt = [\"{Secret}\", \"b\"]")]
    [InlineData($"acl {{ tokens {{ agent = [\"{Secret}\", \"b\"] }} }}")]
    public void Type_error_does_not_repeat_a_secret(string config)
    {
        string error = ConfigSetup.AssertParseFails(config);
        Assert.Contains("hidden", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pretty")]
    [InlineData("json")]
    public async Task Bench_report_and_chart_hide_the_token(string format)
    {
        using var agent = new StubAgent { Otherwise = (200, "[]") };
        string chart = Path.GetTempFileName();
        try
        {
            CliRun run = await agent.Run(
                "bench", "-work=path", $"-path=/v1/catalog/nodes?token={Secret}", "-connections=1", "-duration=200ms", $"-format={format}", $"-chart={chart}");
            string svg = await File.ReadAllTextAsync(chart);
            Assert.Contains("/v1/catalog/nodes?token=&lt;hidden&gt;", svg, StringComparison.Ordinal);
            Assert.DoesNotContain(Secret, svg + run.Out + run.Error, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(chart);
        }
    }

    [Fact]
    public void Top_hides_arguments_of_unknown_routes_and_truncated_names_from_everyone()
    {
        var routes = new RouteTable();
        routes.Add("/v1/kv/", "GET", static _ => default, new() { Argument = PathArgument.Key });
        routes.Add("/v1/query/", "GET", static _ => default, new() { Argument = PathArgument.Query });
        routes.Add("/v1/new/", "GET", static _ => default);
        var sample = new RequestSample();
        string[] requests =
        [
            "GET /v1/new/a", "GET /v1/new/b", "GET /v1/kv/a b", "GET /v1/kv/" + new string('k', TopCounter.NameLengthMax), "KVS.Get",
            "GET /v1/query/web/execute", $"GET /v1/query/{Id}/execute", $"GET /v1/query/{Id}/",
        ];
        foreach (string request in requests) sample.Add("client", "", request, 1);
        Assert.Equal(
            [
                ("GET /v1/new/<hidden>", 2), ("GET /v1/kv/<hidden>", 1), ("GET /v1/kv/a b", 1), ("GET /v1/query/<hidden>", 1),
                ("GET /v1/query/<hidden>/execute", 1), ("GET /v1/query/web/execute", 1), ("KVS.Get", 1),
            ],
            sample.Top(10, new TopPaths(routes, Authorizer.ManageAll).Redact).Paths.Select(static use => (use.Name, (int)use.Requests)));
    }

    private static string Dump(string hcl)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer)) DebugConfigJson.Write(writer, ConfigSetup.Server(hcl).Config);
        return Encoding.UTF8.GetString(buffer.ToArray());
    }

    [LoggerMessage(1, LogLevel.Warning, "Request to {Url} failed: args={Args} session={Session}")]
    private static partial void LogSecrets(ILogger logger, Exception exception, string url, string[] args, string session);
}
