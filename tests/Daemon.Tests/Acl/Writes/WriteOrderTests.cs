using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>Orders of events that concurrent requests rarely produce.</summary>
public sealed class WriteOrderTests
{
    private static readonly RegisterRequest s_service = new() { Node = "a", Address = "10.0.0.1", Service = new() { Id = "web", Service = "web" } };
    private static readonly RegisterRequest s_check = s_service with { Service = null, Check = new() { CheckId = "c", ServiceId = "web" } };

    [Fact]
    public async Task Check_waits_while_a_deleted_instance_may_be_created_again()
    {
        await using TestServer server = await TestServer.StartAsync();
        var order = new WriteOrder(server.Store);
        await server.Commands.ProposeAsync(s_service);
        var deregistration = new DeregisterRequest { Node = "a", ServiceId = "web" };
        WriteOrder.Turn deleting = await WaitAsync(order, deregistration), updating = await WaitAsync(order, s_service);
        await server.Commands.ProposeAsync(deregistration);
        deleting.Dispose();
        Task<WriteOrder.Turn> check = WaitAsync(order, s_check);
        Assert.False(check.IsCompleted);
        updating.Dispose();
        Assert.True(check.IsCompleted);
    }

    [Fact]
    public async Task Writers_of_two_nodes_do_not_starve_a_write_that_reads_both()
    {
        await using TestServer server = await TestServer.StartAsync();
        var order = new WriteOrder(server.Store);
        DeregisterRequest[] writes = [new() { Node = "a" }, new() { Node = "b" }];
        Task<WriteOrder.Turn>[] turns = [.. writes.Select(write => WaitAsync(order, write))];
        Task<WriteOrder.Turn> reader = WaitAsync(order, new CoordinateBatch([.. writes.Select(static write => new Coordinate(write.Node, "", null!))]));
        for (int i = 0; i < 4 && !reader.IsCompleted; i++)
        {
            Assert.True(turns[i % 2].IsCompleted);
            (await turns[i % 2]).Dispose();
            turns[i % 2] = WaitAsync(order, writes[i % 2]);
        }

        Assert.True(reader.IsCompleted);
    }

    [Theory]
    [InlineData("long node name")]
    [InlineData("long check ID")]
    [InlineData("many checks")]
    [InlineData("many operations")]
    public async Task Oversized_write_takes_few_locks_that_cover_its_records(string shape)
    {
        await using TestServer server = await TestServer.StartAsync();
        string node = shape == "long node name" ? new string('n', 1000) : "a", id = shape == "long check ID" ? new string('c', 1000) : "c";
        await server.Commands.ProposeAsync(s_service with { Node = node });
        HealthCheck[] checks = [.. Enumerable.Range(0, shape is ['m', ..] ? 1000 : 100).Select(i => new HealthCheck { Node = $"n{i}", CheckId = id + i })];
        object oversized = shape == "many operations"
            ? new TxnRequest { Ops = [.. checks.Select(static check => new TxnOp { Check = new(KvsOp.Set, check) })] }
            : s_service with { Node = node, Service = null, Checks = checks };
        var claims = new RecordClaims();
        WriteConflicts.Find(oversized, Authorizer.ManageAll, server.Store.Current, claims);
        Assert.InRange(claims.Count, 1, shape == "many operations" ? 300 : 2);

        var order = new WriteOrder(server.Store);
        using WriteOrder.Turn turn = await WaitAsync(order, oversized);
        Assert.False(WaitAsync(order, s_service with { Node = node.ToUpperInvariant(), SkipNodeUpdate = true }).IsCompleted);
    }

    private static Task<WriteOrder.Turn> WaitAsync(WriteOrder order, object request) => order.WaitAsync(request, Authorizer.ManageAll).AsTask();
}
