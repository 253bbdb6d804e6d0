using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Rpc;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>Tests patches, bounds and expiry on lists of strings, without a network.</summary>
public sealed class HeldResultsTests
{
    private static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<string>> s_method = new(
        "Test.Names", MethodRoute.Read, RpcScheduling.Inline, NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.List<string>("Names", static (writer, name) => writer.WriteString(name), static (ref reader) => reader.ReadString()))
    {
        Access = new("none") { IsOpen = true },
        Conditional = ConditionalRead.List<string>(StringComparer.Ordinal),
    };

    private readonly FakeTimeProvider _time = new();
    private SentVersions _sent = new(new FakeTimeProvider());
    private IReadOnlyList<string> _rows = ["a", "b", "c"];
    private RpcResult<IReadOnlyList<string>> _lastReply;
    private bool _isFiltered;

    [Theory]
    [InlineData(1 << 24, 1 << 24)]
    [InlineData(4096, 1 << 24)]
    [InlineData(1 << 24, 8192)]
    public async Task Random_edits_always_produce_the_servers_rows(int clientLimit, int serverLimit)
    {
        var held = new HeldResults(_time, clientLimit);
        _sent = new SentVersions(_time, serverLimit);
        var random = new Random(1);
        for (int step = 0; step < 5000; step++)
        {
            List<string> rows = [.. _rows];
            for (int edits = random.Next(3); edits > 0; edits--)
            {
                if (rows.Count > random.Next(30)) rows.RemoveAt(random.Next(rows.Count));
                else rows.Insert(random.Next(rows.Count + 1), $"row{random.Next(40)}");
            }

            _rows = random.Next(10) == 0 ? [.. rows.OrderBy(_ => random.Next())] : rows;
            _isFiltered = random.Next(2) == 0;
            Assert.Equal(_rows, (await ReadAsync(held, $"n{random.Next(4)}", $"token{random.Next(5)}")).Value);
        }
    }

    [Fact]
    public async Task Reordered_rows_are_not_sent_and_need_no_new_version()
    {
        var held = new HeldResults(_time);
        await HoldAsync(held);
        string version = _lastReply.Meta.Patch!.Version;
        _rows = ["c", "a", "b"];
        Assert.Equal(_rows, (await ReadAsync(held)).Value);
        Assert.Equal((version, 0), (_lastReply.Meta.Patch!.Version, _lastReply.Value.Count));
    }

    [Fact]
    public async Task New_version_replaces_the_previous_one()
    {
        var held = new HeldResults(_time);
        await HoldAsync(held);
        _rows = ["a", "x", "c"];
        await ReadAsync(held);
        Assert.Equal(["x"], _lastReply.Value);
        Assert.Equal(1, held.Count);
    }

    [Fact]
    public async Task Held_rows_stay_within_the_limit()
    {
        var held = new HeldResults(_time, limit: 100_000);
        for (int i = 0; i < 50; i++)
        {
            _rows = [new string('x', 10_000) + i];
            await HoldAsync(held, $"n{i}");
            Assert.InRange(held.Count, 1, 9);
        }

        _rows = [new string('x', 30_000)];
        await HoldAsync(held, "large");
        Assert.Equal(ResultOrigin.Remote, (await ReadAsync(held, "large")).Meta.Origin);
    }

    [Fact]
    public async Task Token_without_a_held_version_receives_only_the_rows_that_another_token_lacks()
    {
        var held = new HeldResults(_time);
        _isFiltered = true;
        await HoldAsync(held);
        _rows = ["a", "c", "d"];
        Assert.Equal(_rows, (await ReadAsync(held, token: "other")).Value);
        Assert.Equal(["d"], _lastReply.Value);
    }

    [Fact]
    public async Task Idle_rows_expire_on_both_sides()
    {
        var held = new HeldResults(_time);
        _sent = new SentVersions(_time);
        await HoldAsync(held);
        Assert.Equal(1, held.Count);
        string version = _lastReply.Meta.Patch!.Version;
        await Until.True(
            () =>
            {
                _time.Advance(ExpiringTable.Period);
                return held.Count == 0 && _sent.Count == 0;
            },
            "expiry");
        Assert.Null(_sent.Find(version));
        Assert.Equal(_rows, (await ReadAsync(held)).Value);
    }

    [Fact]
    public async Task Guessed_version_is_not_recognized()
    {
        await HoldAsync(new HeldResults(_time));
        string version = _lastReply.Meta.Patch!.Version;
        Assert.NotNull(_sent.Find(version));
        Assert.Null(_sent.Find(version[..16] + new string('0', 32)));
    }

    [Theory]
    [InlineData]
    [InlineData(0, 1)]
    [InlineData(-1, 2)]
    [InlineData(-2, 1)]
    [InlineData(-1, -1)]
    public async Task Patch_that_does_not_fit_fails_the_read(params int[] runs)
    {
        var reply = RpcResult<IReadOnlyList<string>>.Ok(["a"], new QueryMeta { Patch = new RowPatch("v", 1, runs) });
        var read = new HeldResults(_time).Wrap(s_method, _ => new(reply));
        await read(new NodeSpecificRequest());
        Assert.Contains("conditional read", (await read(new NodeSpecificRequest())).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, true, false)]
    [InlineData(2, true, true)]
    [InlineData(2, false, false)]
    public async Task Only_a_large_result_that_the_caller_lacks_leaves_the_read_loop(int rowsMax, bool changes, bool leaves)
    {
        bool? isOnPool = null;
        var method = new ServiceMethod<NodeSpecificRequest, IReadOnlyList<string>>(
            s_method.Name, MethodRoute.Read, RpcScheduling.Inline, s_method.WriteRequest, s_method.ReadRequest, ReplyForm.Texts)
        {
            Access = s_method.Access,
            IsLarge = rows => rows.Count > rowsMax,
            Conditional = ConditionalRead.Rows<IReadOnlyList<string>, string>(
                static rows => rows,
                (_, rows) =>
                {
                    isOnPool = Thread.CurrentThread.IsThreadPoolThread;
                    return rows;
                },
                StringComparer.Ordinal),
        };
        var meta = new QueryMeta { Origin = ResultOrigin.Local };
        RpcServices services = new MethodTable().Serve(method, _ => new(RpcResult<IReadOnlyList<string>>.Ok(_rows, meta))).AsServices();
        var request = new NodeSpecificRequest { HeldVersion = ConditionalRead.NoVersion };
        request.HeldVersion = (await method.ServeAsync(request, services, _sent)).Meta.Patch!.Version;
        if (changes) _rows = ["a", "x", "c"];

        RpcResult<IReadOnlyList<string>> reply = await Task.Factory.StartNew(
            () => method.ServeAsync(request, services, _sent).AsTask(), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap();
        Assert.Equal((changes ? 1 : 0, leaves), (reply.Value.Count, isOnPool!.Value));
    }

    private async Task HoldAsync(HeldResults held, string node = "n")
    {
        for (int i = 0; i < 2; i++) Assert.Equal(_rows, (await ReadAsync(held, node)).Value);
    }

    private ValueTask<RpcResult<IReadOnlyList<string>>> ReadAsync(HeldResults held, string node = "n", string token = "secret") =>
        held.Wrap(s_method, Serve)(new NodeSpecificRequest { Node = node, Token = token });

    private ValueTask<RpcResult<IReadOnlyList<string>>> Serve(NodeSpecificRequest request)
    {
        var result = RpcResult<IReadOnlyList<string>>.Ok(_rows, new QueryMeta { FilteredByAcls = _isFiltered });
        _lastReply = request.HeldVersion.Length == 0
            ? result : s_method.Conditional!.Reduce(result, request.HeldVersion, _sent, s_method.WriteReply);
        return new(_lastReply);
    }
}
