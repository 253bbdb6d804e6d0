using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Mesh;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tests;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>How central config entries are applied to an agent's proxies.</summary>
public sealed class CentralSettingsTests
{
    private const string Web = """{"Name":"web","Port":80,"Connect":{"SidecarService":{"Port":81}}}""";

    [Fact]
    public async Task Recorded_registrations_give_the_same_result_as_in_Consul()
    {
        ulong registered = RecordedCluster.MeshLog
            .First(static entry => Encoding.Latin1.GetString(entry.Data.Span).Contains("web1-sidecar-proxy", StringComparison.Ordinal)).Index;
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(registered - 1);
        await using AgentApi api = await AgentApi.StartAsync(static config => config with { Node = config.Node with { Name = "m1" } });
        api.Agent.Catalog.Settings = request => mesh.Server.Services.CallAsync(ConfigEntryMethods.ResolveServiceConfig, request);
        foreach (MeshExchange recorded in MeshExchange.Read("http-mesh-services").Where(static each => each.Number is <= 24 and not 12))
        {
            RawResponse response = await api.Server.SendRawAsync(recorded.Method, recorded.Target, recorded.Body ?? "");
            Assert.Equal((recorded.Location, recorded.Status), (recorded.Location, response.Status));
            if (recorded.Method == "GET" && recorded.Status == 200)
                Assert.Equal(Ordered(recorded.Response), Ordered(response.Body));
            else Assert.Equal(recorded.Response, response.Body);
        }
    }

    [Fact]
    public async Task Config_changes_are_applied_without_changing_the_persisted_registration()
    {
        var changed = new TaskCompletionSource();
        await using AgentApi api = await AgentApi.StartAsync();
        api.Agent.Catalog.Settings = async request =>
        {
            if (request.MinQueryIndex == 1) await changed.Task;
            if (request.MinQueryIndex > 1)
                await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            string protocol = request.MinQueryIndex == 0 ? "http" : "grpc";
            return RpcResult<ServiceConfigResponse>.Ok(
                new ServiceConfigResponse { ProxyConfig = new FreeMap([new("protocol", protocol)]) },
                new QueryMeta(request.MinQueryIndex + 1, TimeSpan.Zero, true));
        };
        api.Agent.Host.Start();
        Assert.Equal(200, (await api.PutAsync("/v1/agent/service/register", Web)).Status);
        Assert.Equal("http", Protocol(api));
        changed.SetResult();
        await Until.True(() => Protocol(api) == "grpc", "new settings");
        await Until.True(
            () => api.Agent.Catalog.Service("web-sidecar-proxy")?.Proxy.Config?.Pairs[0].Value is "grpc", "new settings in the catalog");
        string[] persisted = [.. Directory.GetFiles(Path.Combine(api.Agent.DataDirectory, "services")).Select(File.ReadAllText)];
        Assert.DoesNotContain(persisted, static text => text.Contains("grpc", StringComparison.Ordinal));

        // After a restart, the settings are available without contacting a server.
        await using var again = new AgentHarness(dataDirectory: api.Agent.DataDirectory);
        Assert.Null(again.Host.Load());
        Assert.Equal("grpc", again.Agent.State.Service("web-sidecar-proxy")!.Proxy.Config!.Pairs[0].Value);
    }

    [Fact]
    public async Task Registration_fails_while_the_settings_are_unknown()
    {
        await using AgentApi api = await AgentApi.StartAsync();
        api.Agent.Catalog.Settings = static _ => new(RpcResult<ServiceConfigResponse>.Fail("No cluster leader"));
        RawResponse response = await api.PutAsync("/v1/agent/service/register", Web);
        Assert.Equal(
            (500, "could not retrieve initial service_defaults config for service \"web-sidecar-proxy\": No cluster leader"),
            (response.Status, response.Body));
        Assert.Equal(200, (await api.PutAsync("/v1/agent/service/register", """{"Name":"plain"}""")).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_proxy_without_a_destination_ID_gets_the_settings(bool failsFirst)
    {
        const string Proxy = """{"Name":"web-sidecar-proxy","Kind":"connect-proxy","Port":81,"Proxy":{"DestinationServiceName":"web"}}""";
        var settings = new ServiceConfigResponse { ProxyConfig = new FreeMap([new("protocol", "http")]) };
        int calls = 0;
        await using AgentApi api = await AgentApi.StartAsync();
        api.Agent.Catalog.Settings = async request =>
        {
            if (Interlocked.Increment(ref calls) == 1 && failsFirst) return RpcResult<ServiceConfigResponse>.Fail("No cluster leader");
            if (request.MinQueryIndex > 0)
                await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return RpcResult<ServiceConfigResponse>.Ok(settings, new QueryMeta(1, TimeSpan.Zero, true));
        };
        api.Agent.Host.Start();
        Assert.Equal(200, (await api.PutAsync("/v1/agent/service/register", Proxy)).Status);
        await Until.True(() => api.Agent.Agent.State.Service("web-sidecar-proxy")!.Proxy.Config is not null, "the settings");
        Assert.Equal("http", Protocol(api));
    }

    [Fact]
    public async Task Checks_go_through_a_proxy_that_exposes_them()
    {
        await using AgentApi api = await AgentApi.StartAsync();
        const string Service = """
            {"Name":"web","Port":80,"Checks":[{"CheckID":"h","HTTP":"http://10.0.0.1:80/health?a=1","Interval":"1h"},
             {"CheckID":"g","GRPC":"10.0.0.1:80/part","Interval":"1h"},{"CheckID":"t","TCP":"10.0.0.1:80","Interval":"1h"}]}
            """;
        const string Proxy = """{"Name":"p","Kind":"connect-proxy","Port":81,"Address":"10.0.0.9","Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web","Expose":{"Checks":EXPOSED}}}""";
        await RegisterAsync(Service);
        await RegisterAsync(Proxy.Replace("EXPOSED", "true", StringComparison.Ordinal));
        Assert.Equal([21500L, 21501L, 0L], Ports());
        Assert.Equal("http://10.0.0.9:21501/health?a=1", api.Agent.Agent.RunningChecks.GetType("h")!.ProxyHttp);
        Assert.Equal("10.0.0.9:21500/part", api.Agent.Agent.RunningChecks.GetType("g")!.ProxyGrpc);
        await RegisterAsync(Service);
        Assert.Equal([21500L, 21501L, 0L], Ports());
        await RegisterAsync(Proxy.Replace("EXPOSED", "false", StringComparison.Ordinal));
        Assert.Equal([0L, 0L, 0L], Ports());
        Assert.Equal("", api.Agent.Agent.RunningChecks.GetType("h")!.ProxyHttp);

        async Task RegisterAsync(string body) => Assert.Equal(200, (await api.PutAsync("/v1/agent/service/register", body)).Status);

        IEnumerable<long> Ports() => ((string[])["g", "h", "t"]).Select(id => api.Agent.Check(id).ExposedPort);
    }

    private static string? Protocol(AgentApi api) =>
        api.Agent.Agent.State.Service("web-sidecar-proxy")!.Proxy.Config!.Pairs[0].Value as string;

    /// <summary>
    /// Sorts the keys and drops two fields: the hash, which differs from Consul's, and a flag that is omitted when false.
    /// </summary>
    private static string Ordered(string json) => Ordered(JsonNode.Parse(json))!.ToJsonString();

    private static JsonNode? Ordered(JsonNode? node) => node switch
    {
        JsonObject map => new JsonObject(map
            .Where(static pair => pair.Key is not ("ContentHash" or "ParsedFromCheck"))
            .OrderBy(static pair => pair.Key, StringComparer.Ordinal)
            .Select(static pair => KeyValuePair.Create(pair.Key, Ordered(pair.Value)))),
        JsonArray list => new JsonArray([.. list.Select(Ordered)]),
        _ => node?.DeepClone(),
    };
}
