using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Tests.Watch;

/// <summary>Tests when a watch handler is invoked, and with what data.</summary>
public sealed class WatchRunnerTests : IDisposable
{
    private const string First = "6f0c8f3e-0000-0000-0000-000000000001";
    private const string Second = "6f0c8f3e-0000-0000-0000-000000000002";

    private readonly TimerCountingTime _time = new();
    private readonly StubAgent _agent = new();
    private readonly Channel<string> _handled = Channel.CreateUnbounded<string>();
    private readonly Channel<(string Error, TimeSpan Retry)> _failed = Channel.CreateUnbounded<(string, TimeSpan)>();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _stop.Dispose();
        _agent.Dispose();
    }

    [Fact]
    public async Task Handler_gets_the_first_result_and_each_change()
    {
        _agent.Respond("GET /v1/catalog/services", """{"b":["x"],"a":null}""", index: 5)
            .Respond("GET /v1/catalog/services?index=5", """{"a":null,"b":["x"]}""", index: 6)
            .Respond("GET /v1/catalog/services?index=6", "{}", index: 7)
            .Respond("GET /v1/catalog/services?index=7", "", status: 0);
        Task run = Run("services");
        Assert.Equal("5 {\"a\":null,\"b\":[\"x\"]}\n", await Next(_handled));
        // The result did not change at index 6, so the handler is not invoked for it.
        Assert.Equal("7 {}\n", await Next(_handled));
        await _stop.CancelAsync();
        await run.WaitAsync(Until.Deadline);
        Assert.False(_handled.Reader.TryRead(out _));
    }

    [Fact]
    public async Task Errors_increase_the_backoff_and_unchanged_data_is_then_delivered_again()
    {
        const string Call = "GET /v1/kv/k";
        _agent.Respond(Call, "[]", index: 5).Respond($"{Call}?index=5", "broken", status: 500);
        Task run = Run("key", ("key", "/k"));
        Assert.Equal("5 null\n", await Next(_handled));
        Assert.Equal(("Unexpected response code: 500 (broken)", TimeSpan.FromSeconds(5)), await Next(_failed));
        // After an error, the next query starts over without an index.
        Assert.Equal("5 null\n", await Next(_handled));
        _agent.Respond(Call, "{}", index: 5);
        Assert.Equal(TimeSpan.FromSeconds(5), (await Next(_failed)).Retry);
        Assert.Equal(("json: cannot unmarshal object into Go value of type array", TimeSpan.FromSeconds(20)), await Next(_failed));
        Assert.Equal(TimeSpan.FromSeconds(45), (await Next(_failed)).Retry);
        await _stop.CancelAsync();
        await run.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Missing_key_is_null()
    {
        _agent.Respond("GET /v1/kv/a/?recurse=&stale=", "", status: 404, index: 3)
            .Respond("GET /v1/kv/a/?index=3&recurse=&stale=", "", status: 0);
        _ = Run("keyprefix", ("prefix", "a/"), ("stale", true));
        Assert.Equal("3 null\n", await Next(_handled));
        await _stop.CancelAsync();
    }

    [Fact]
    public async Task Only_new_events_are_delivered()
    {
        // An event's index is the XOR of the two halves of its ID.
        const ulong firstIndex = 0x6f0c8f3e00000000 ^ 1UL, secondIndex = 0x6f0c8f3e00000000 ^ 2UL;
        _agent.Respond("GET /v1/event/list?name=e", $$"""[{"ID":"{{First}}","Payload":"eA=="}]""", index: firstIndex)
            .Respond($"GET /v1/event/list?index={firstIndex}&name=e", $$"""[{"ID":"{{First}}"},{"ID":"{{Second}}"}]""", index: secondIndex)
            .Respond($"GET /v1/event/list?index={secondIndex}&name=e", "", status: 0);
        _ = Run("event", ("name", "e"));
        Assert.Equal($"{firstIndex} [{Event(First, "\"eA==\"")}]\n", await Next(_handled));
        Assert.Equal($"{secondIndex} [{Event(Second, "null")}]\n", await Next(_handled));
        await _stop.CancelAsync();
    }

    [Fact]
    public async Task Queries_are_throttled_when_the_agent_does_not_block()
    {
        _agent.Respond("GET /v1/catalog/nodes", "[]", index: 1).Respond("GET /v1/catalog/nodes?index=1", "[]", index: 1);
        Task run = Run("nodes");
        Assert.Equal("1 []\n", await Next(_handled));
        await Until.True(() => _time.PendingTimers > 0, "the runner to pause");
        await _stop.CancelAsync();
        await run;
        Assert.InRange(_agent.Requests.Count, 1, 3);
    }

    private static string Event(string id, string payload) => $$"""
        {"ID":"{{id}}","Name":"","Payload":{{payload}},"NodeFilter":"","ServiceFilter":"","TagFilter":"","Version":0,"LTime":0}
        """;

    /// <summary>Advances the clock until an item arrives. The step is shorter than any backoff, so the runner cannot get ahead.</summary>
    private async Task<T> Next<T>(Channel<T> channel)
    {
        await _time.AdvanceUntil(TimeSpan.FromSeconds(1), () => channel.Reader.Count > 0);
        return await channel.Reader.ReadAsync();
    }

    private async Task Run(string type, params (string Name, object Value)[] parameters)
    {
        WatchPlan plan = WatchPlan.Read(new WatchParameters(
            parameters.Append(("type", type)).Select(static pair => new KeyValuePair<string, object?>(pair.Item1, pair.Item2))));
        Assert.True(ConsulClient.TryCreate(new ClientSettings { Address = _agent.Address }, out ConsulClient? client, out _));
        using ConsulClient own = client!;
        await new WatchRunner(plan, own, Handle, (error, retry) => _failed.Writer.TryWrite((error, retry)), _time).RunAsync(_stop.Token);

        Task Handle(WatchResult result)
        {
            _handled.Writer.TryWrite($"{result.Index} {Encoding.UTF8.GetString(result.Json.Span)}");
            return Task.CompletedTask;
        }
    }
}
