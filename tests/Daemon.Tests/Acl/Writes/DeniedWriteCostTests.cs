using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>
/// The work for a write without a token is linear in its size. Work that allocates is measured in bytes. For other work, the requests are so
/// large that a quadratic algorithm would take many minutes instead of a fraction of a second.
/// </summary>
public sealed class DeniedWriteCostTests
{
    private const int Items = 200_000, AllocatedPerByteMax = 16;

    private static readonly string s_longName = new('n', 4 << 20);
    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(100_000, 100, false)]
    [InlineData(100_000, 100, true)]
    [InlineData(10_000, 1500, false)]
    [InlineData(10_000, 1500, true)]
    public async Task Registration_with_a_long_node_name_and_many_checks(int length, int checks, bool exists)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        var request = new RegisterRequest { Node = s_longName[..length], Address = "10.0.0.1" };
        if (exists) await agent.Server.Commands.ProposeAsync(request);
        request = request with { Checks = Repeat(checks, static i => new HealthCheck { Name = $"{i}" }) };
        Assert.Contains("Permission denied", (await MeasureAsync(agent.Server, CatalogMethods.Register, request)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Registration_that_would_expand_to_gigabytes_is_rejected_for_any_token()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        HealthCheck[] checks = Repeat(1000, static i => new HealthCheck { Name = $"{i}" });
        var request = new RegisterRequest { Node = s_longName, Address = "10.0.0.1", Checks = checks, Token = agent.Manager };
        Assert.StartsWith("registration is too large", (await MeasureAsync(agent.Server, CatalogMethods.Register, request)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transaction_with_long_names()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        string name = s_longName[..10_000];
        TxnOp[] ops = Repeat(128, i => new TxnOp { Check = new(KvsOp.Set, new HealthCheck { Node = name, CheckId = $"{i}", ServiceId = name }) });
        Assert.Equal(ops.Length, (await MeasureAsync(agent.Server, TxnMethods.Apply, new TxnRequest { Ops = ops })).Value.Errors!.Count);
    }

    [Fact]
    public async Task Transaction_with_many_checks()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        TxnOp[] ops = Repeat(Items, static _ => new TxnOp { Check = new(KvsOp.Set, new HealthCheck { Node = "n", CheckId = "c" }) });
        Assert.Equal(ops.Length, (await MeasureAsync(agent.Server, TxnMethods.Apply, new TxnRequest { Ops = ops })).Value.Errors!.Count);
    }

    [Theory]
    [InlineData(ConfigEntryKinds.ServiceSplitter)]
    [InlineData(ConfigEntryKinds.HttpRoute)]
    public async Task Config_entry_with_many_items(string kind)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        IConfigEntry entry = kind == ConfigEntryKinds.HttpRoute
            ? new HttpRouteConfigEntry { Name = "route", Rules = [new() { Services = Repeat(3 * Items, static _ => new HttpRouteService { Name = "a" }) }] }
            : new ServiceSplitterConfigEntry { Name = s_longName, Splits = Repeat(Items, static i => new ServiceSplit(i == 0 ? 100 : 0, "", $"{i}", "")) };
        RpcResult<bool> result = await MeasureAsync(agent.Server, ConfigEntryMethods.Apply, new ConfigEntryRequest { Entry = entry });
        Assert.Contains("Permission denied", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"Kind":"proxy-defaults","Config":{"KEY":[ITEMS]}}""")]
    [InlineData("""{"Kind":"proxy-defaults","Config":{"outer":{"KEY":[ITEMS]}}}""")]
    [InlineData("""{"Kind":"service-resolver","Failover":{"KEY":{"Datacenters":[ITEMS]}}}""")]
    public void Config_entry_body_with_many_values_below_a_long_key(string template)
    {
        byte[] body = Encoding.UTF8.GetBytes(template.Replace("ITEMS", string.Join(',', Enumerable.Range(0, 1000)), StringComparison.Ordinal)
            .Replace("KEY", s_longName[..500_000], StringComparison.Ordinal));
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.True(EntryDecoder.TryParse(body, EntryAuthor.Program, out _, out string error), error);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2L * AllocatedPerByteMax * body.Length);
    }

    private static T[] Repeat<T>(int count, Func<int, T> create) => [.. Enumerable.Range(0, count).Select(create)];

    private static Task<RpcResult<TReply>> MeasureAsync<TRequest, TReply>(TestServer server, ServiceMethod<TRequest, TReply> method, TRequest request) =>
        Task.Run(() =>
        {
            var encoded = new ArrayBufferWriter<byte>();
            method.WriteRequest(new MsgPackWriter(encoded), request);
            long before = GC.GetAllocatedBytesForCurrentThread();
            Task<RpcResult<TReply>> reply = server.PortServices.CallAsync(method, request).AsTask();
            Assert.True(reply.IsCompleted, "the write has left the measured thread");
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, (long)AllocatedPerByteMax * encoded.WrittenCount);
            return reply;
        }).WaitAsync(s_deadline);
}
