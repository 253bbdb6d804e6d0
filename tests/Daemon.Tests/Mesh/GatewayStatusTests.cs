using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Envoy.ApiGateways;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>The statuses of API gateways and routes, and the <c>bound-api-gateway</c> entries.</summary>
public sealed class GatewayStatusTests : IAsyncLifetime
{
    private const string Gateway = """{"Kind":"api-gateway","Name":"gw","Listeners":[{"Name":"l","Port":80,"Protocol":"tcp"}]}""";
    private const string Route = """{"Kind":"tcp-route","Name":"r","Parents":[{"Name":"gw"}],"Services":[{"Name":"db"}]}""";

    /// <summary>The notes of the recorded routes that Consul does not report as bound to <c>gw</c>, although a listener fits.</summary>
    private static readonly string[] s_boundRoutes =
    [
        "route of a gateway that is not accepted", "host name that fits one of two listeners",
        "route of another listener after the certificate was deleted",
    ];

    private TestServer _server = null!;
    private long _seconds;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Statuses_equal_the_recording_of_Consul_except_for_its_defects()
    {
        int compared = 0;
        foreach (JsonNode line in File.ReadLines(ApiGatewayFixture.GetPath("http-status.jsonl")).Select(static line => JsonNode.Parse(line)!))
        {
            (string method, string path) = ((string)line["request"]!["method"]!, (string)line["request"]!["path"]!);
            string? body = (string?)line["request"]!["body"], note = (string?)line["note"];
            if (!path.StartsWith("/v1/config", StringComparison.Ordinal)) continue;
            if (body?.Contains("PrivateKey", StringComparison.Ordinal) == true) body = ApiGatewayFixture.CreateCertificate("cert");
            Reply reply = await _server.SendAsync(new HttpMethod(method), path, body is null ? null : Encoding.UTF8.GetBytes(body));
            string recorded = (string)line["response"]!["body"]!;
            Assert.Equal((int)line["response"]!["status"]!, reply.Status);
            if (method != "GET" || reply.Status != 200) Assert.Equal(recorded, reply.Body.Trim());
            await ConvergeAsync();

            // One read was recorded before Consul's leader had written the status.
            if (method != "GET" || reply.Status != 200 || recorded.Contains("\"Conditions\":null", StringComparison.Ordinal)) continue;
            JsonNode expected = Summarize(recorded);
            if (s_boundRoutes.Contains(note))
                (expected[1]!["Status"], expected[1]!["Reason"], expected[1]!["Message"]) = ("True", "Bound", "successfully bound route");
            if (note == "bound")
            {
                // Consul unbinds the routes of every listener when one certificate is deleted.
                expected[0]!["Routes"] = new JsonArray([.. "cas early tcp-service two".Split(' ').Select(static name =>
                    new JsonObject { ["Kind"] = "http-route", ["Name"] = name, ["SectionName"] = "" })]);
                expected[2]!["Routes"] = null;
            }

            Assert.Equal($"{note}: {expected.ToJsonString()}", $"{note}: {Summarize(reply.Body).ToJsonString()}");
            compared++;
        }

        Assert.InRange(compared, 30, int.MaxValue);
    }

    [Fact]
    public void Commands_of_the_leader_have_the_encoding_of_Consul_and_need_level_3()
    {
        JsonNode[] lines = [.. File.ReadLines(ApiGatewayFixture.GetPath("commands.jsonl")).Select(static line => JsonNode.Parse(line)!)];
        Assert.NotEmpty(lines);
        foreach (JsonNode line in lines)
        {
            byte[] command = Convert.FromHexString((string)line["data"]!)[1..];
            var reader = new MsgPackReader(command);
            ConfigEntryRequest request = ConfigEntryRequestCodec.Read(ref reader)!;
            var encoded = new LevelBuffer();
            ConfigEntryRequestCodec.Write(new MsgPackWriter(encoded), request);
            Assert.Equal(3, encoded.Required.Level);
            if (request.Entry is BoundApiGatewayConfigEntry) Assert.Equal(command, encoded.WrittenSpan.ToArray());
            if (request is not { Op: ConfigEntryRequest.UpsertWithStatusCas, Entry: IStatusEntry entry }) continue;
            var status = new ArrayBufferWriter<byte>();
            ConfigEntryStatusCodec.Write(new MsgPackWriter(status), entry.Status);
            Assert.NotEmpty(entry.Status.Conditions!);
            Assert.True(command.AsSpan().IndexOf(status.WrittenSpan) > 0);
        }
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public async Task Restore_keeps_the_results_of_Consul_unless_a_server_could_not_apply_them(int supportedLevel, bool isRetained)
    {
        var current = _server.FindLevelTags;
        _server.FindLevelTags = id => current(id)! with { Level = supportedLevel };
        byte[] snapshot = await File.ReadAllBytesAsync(Path.Combine(AppContext.BaseDirectory, "Vectors", "newer", "full.snap"));
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", snapshot)).Status);
        Assert.Equal(
            (isRetained ? 3 : 1, isRetained, isRetained),
            (_server.Store.Current.Level, Find("bound-api-gateway", "edge") is not null, Conditions("api-gateway", "edge").Count > 0));
    }

    [Fact]
    public async Task Write_keeps_the_status_and_only_a_changed_condition_gets_a_new_time()
    {
        await WriteAsync(Route);
        await ConvergeAsync();
        IReadOnlyList<StatusCondition> before = Conditions("tcp-route", "r");
        await WriteAsync(Route.Replace("\"db\"", "\"cache\"", StringComparison.Ordinal), Gateway);
        Assert.Equal(before, Conditions("tcp-route", "r"));
        await ConvergeAsync();
        IReadOnlyList<StatusCondition> after = Conditions("tcp-route", "r");
        Assert.Equal((before[0], "Bound"), (after[0], after[1].Reason));
        Assert.NotEqual(before[1].LastTransitionTime, after[1].LastTransitionTime);
    }

    [Fact]
    public async Task Outdated_status_write_neither_undoes_a_write_nor_restores_an_entry()
    {
        await WriteAsync(Route);
        ConfigEntryRequest outdated = Assert.Single(Plan());
        await WriteAsync(Route.Replace("\"db\"", "\"cache\"", StringComparison.Ordinal));
        Assert.Equal(false, (await _server.Commands.ProposeAsync(outdated)).Value);
        await _server.DeleteAsync("/v1/config/tcp-route/r");
        Assert.Equal(false, (await _server.Commands.ProposeAsync(outdated)).Value);
        Assert.Null(Find("tcp-route", "r"));
    }

    [Fact]
    public async Task Routes_of_a_deleted_gateway_are_unbound_before_its_derived_entry_is_deleted()
    {
        await WriteAsync(Gateway, Route);
        await ConvergeAsync();
        await _server.DeleteAsync("/v1/config/api-gateway/gw");
        ConfigEntryRequest first = Plan()[0];
        Assert.Equal((ConfigEntryRequest.UpsertCas, null), (first.Op, ((BoundApiGatewayConfigEntry)first.Entry).Listeners![0].Routes));
        await ConvergeAsync();
        Assert.Null(Find("bound-api-gateway", "gw"));
    }

    [Fact]
    public async Task Client_cannot_write_a_derived_entry_or_a_route_that_Envoy_rejects()
    {
        Reply written = await _server.PutAsync("/v1/config", """{"Kind":"bound-api-gateway","Name":"gw"}""");
        Assert.Equal((403, "Permission denied: only writeable by controller"), (written.Status, written.Body));
        Assert.Equal(403, (await _server.DeleteAsync("/v1/config/bound-api-gateway/gw")).Status);
        written = await _server.PutAsync("/v1/config", """{"Kind":"http-route","Name":"r","Rules":[{"Matches":[{"Path":{"Match":"regex","Value":"("}}]}]}""");
        Assert.Equal(400, written.Status);
        Assert.Contains("\"(\" is not a regular expression", written.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Routine_catches_up_when_it_starts_and_follows_changes_and_restores()
    {
        await WriteAsync(Gateway, Route);
        byte[] withoutStatuses = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        await using (await StartRoutineAsync())
        {
            await UntilRouteAsync("Accepted", "Bound");
            await WriteAsync("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""");
            await UntilRouteAsync("InvalidDiscoveryChain", "FailedToBind");
            Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", withoutStatuses)).Status);
            await UntilRouteAsync("Accepted", "Bound");
        }

        await _server.DeleteAsync("/v1/config/api-gateway/gw");
        await using (await StartRoutineAsync()) await UntilRouteAsync("Accepted", "GatewayNotFound");
    }

    [Fact]
    public async Task Routine_writes_nothing_while_a_server_could_not_apply_it()
    {
        var current = _server.FindLevelTags;
        _server.FindLevelTags = id => current(id)! with { Level = 2 };
        await WriteAsync(Gateway, Route);
        foreach (ConfigEntryRequest write in Plan()) Assert.True(RpcErrors.IsStateLevel((await _server.Commands.ProposeAsync(write)).Error!));
        await using IAsyncDisposable routine = await StartRoutineAsync();
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the first round ends");
        Assert.Equal((1, 3), (_server.Store.Current.Level, Plan().Count));

        _server.FindLevelTags = current;
        await WriteAsync("""{"Kind":"service-defaults","Name":"db"}""");
        await UntilRouteAsync("Accepted", "Bound");
    }

    /// <summary>Returns the conditions of an entry without their times, or the listeners of a derived entry.</summary>
    private static JsonNode Summarize(string body)
    {
        JsonNode entry = JsonNode.Parse(body)!;
        if (entry is JsonArray and [{ } only]) entry = only;
        if (entry["Status"]?["Conditions"] is not JsonArray conditions) return entry["Listeners"]!;
        foreach (JsonNode? condition in conditions) Assert.True(condition!.AsObject().Remove("LastTransitionTime"));
        return conditions;
    }

    private IReadOnlyList<ConfigEntryRequest> Plan() =>
        GatewayStatusPlan.FindWrites(_server.Store.Current, GoTime.From(DateTime.UnixEpoch.AddSeconds(++_seconds)), watches: null);

    private async Task ConvergeAsync()
    {
        for (int round = 0; round < 2; round++)
        {
            foreach (ConfigEntryRequest write in Plan()) Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(write)));
        }

        Assert.Empty(Plan());
    }

    private async Task WriteAsync(params string[] entries)
    {
        foreach (string entry in entries) Assert.Equal("true", (await _server.PutAsync("/v1/config", entry)).Body.Trim());
    }

    private IConfigEntry? Find(string kind, string name) => _server.Store.Current.ConfigEntry(kind, name, watches: null).Value;

    private IReadOnlyList<StatusCondition> Conditions(string kind, string name) => ((IStatusEntry)Find(kind, name)!).Status.Conditions ?? [];

    private Task UntilRouteAsync(params string[] reasons) => Until.True(
        () => Conditions("tcp-route", "r").Select(static condition => condition.Reason).SequenceEqual(reasons)
            && GatewayStatusPlan.FindWrites(_server.Store.Current, default, watches: null).Count == 0,
        $"the route is {string.Join(" and ", reasons)}");

    private async Task<IAsyncDisposable> StartRoutineAsync()
    {
        var writer = new GatewayStatusWriter(_server, _server.Commands, NullLogger.Instance);
        Assert.Null(await writer.StartAsync(CancellationToken.None));
        return new RunningRoutine(writer);
    }

    private sealed class RunningRoutine(ILeaderRoutine routine) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => routine.StopAsync();
    }
}
