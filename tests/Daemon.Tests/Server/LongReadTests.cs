using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests which thread runs a read that starts on a connection thread.</summary>
public sealed class LongReadTests : IAsyncLifetime
{
    private const int Many = 4 * ClusterState.FewRowsMax;

    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task Only_short_or_pinned_reads_stay_on_the_calling_thread(bool? isShort, bool stays, bool isConsistent, ulong index)
    {
        var request = new DcSpecificRequest { StaysOnThread = stays, RequireConsistent = isConsistent, MinQueryIndex = index };

        RpcResult<bool> isOnPool = await await OnOwnThreadAsync(() => _server.Queries.RunAsync(
            request,
            0,
            static (_, _, _) => new QueryOutcome<bool>(2, Thread.CurrentThread.IsThreadPoolThread),
            isShort is { } known ? (_, _) => known : null).AsTask());

        Assert.Equal(isShort != true && !stays, isOnPool.Value);
    }

    [Fact]
    public async Task Long_key_lists_move_to_the_thread_pool()
    {
        await _server.PutAsync("/v1/kv/few/a", "");
        await FillAsync(static i => $$$"""{"KV":{"Verb":"set","Key":"many/{{{i}}}"}}""");

        await AssertStaysAsync(KvsMethods.Get, new KeyRequest { Key = "many/1"u8.ToArray() });
        await AssertStaysAsync(KvsMethods.List, new KeyRequest { Key = "few/"u8.ToArray() });
        await AssertStaysAsync(KvsMethods.ListKeys, new KeyListRequest { Prefix = "few/"u8.ToArray() });
        await AssertLeavesAsync(KvsMethods.List, new KeyRequest { Key = "many/"u8.ToArray() });
        await AssertLeavesAsync(KvsMethods.ListKeys, new KeyListRequest { Prefix = "many/"u8.ToArray() });
    }

    [Fact]
    public async Task Long_catalog_lists_move_to_the_thread_pool()
    {
        await FillAsync(static i => $$$$"""{"Service":{"Verb":"set","Node":"n1","Service":{"ID":"s{{{{i}}}}","Service":"{{{{(i == 0 ? "few" : "many")}}}}"}}}""");

        // On the second pass, the state has the lists cached.
        for (int time = 0; time < 2; time++)
        {
            await AssertStaysAsync(HealthMethods.ServiceNodes, new ServiceSpecificRequest { ServiceName = "few" });
            await AssertStaysAsync(CatalogMethods.ServiceNodes, new ServiceSpecificRequest { ServiceName = "few" });
            await AssertLeavesAsync(HealthMethods.ServiceNodes, Tagged("many"));
            await AssertLeavesAsync(CatalogMethods.ServiceNodes, Tagged("many"));
        }

        await AssertLeavesAsync(CatalogMethods.ListServices, new DcSpecificRequest());
        await AssertStaysAsync(CatalogMethods.ListServices, new DcSpecificRequest());

        static ServiceSpecificRequest Tagged(string name) => new() { ServiceName = name, TagFilter = true, ServiceTags = ["tag"] };
    }

    public static TheoryData<bool?, bool, bool, ulong> Reads()
    {
        var reads = new TheoryData<bool?, bool, bool, ulong>();
        foreach ((bool? isShort, bool stays) in new (bool?, bool)[] { (true, false), (false, false), (null, false), (false, true) })
        {
            reads.Add(isShort, stays, false, 0);
            reads.Add(isShort, stays, true, 0);
            reads.Add(isShort, stays, false, 1);
        }

        return reads;
    }

    private static Task<T> OnOwnThreadAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task FillAsync(Func<int, string> operation)
    {
        foreach (int[] chunk in Enumerable.Range(0, Many).Chunk(50))
            Assert.Equal(200, (await _server.PutAsync("/v1/txn", $"[{string.Join(',', chunk.Select(operation))}]")).Status);
    }

    private async Task AssertStaysAsync<TRequest, T>(ServiceMethod<TRequest, T> method, TRequest request) =>
        Assert.True(await OnOwnThreadAsync(() => _server.Local.Bind(method)(request).AsTask().IsCompletedSuccessfully), method.Name);

    /// <summary>
    /// Asserts that the read is offloaded. Building the list on the calling thread would allocate several bytes per row there.
    /// </summary>
    private async Task AssertLeavesAsync<TRequest, T>(ServiceMethod<TRequest, T> method, TRequest request)
    {
        (Task<RpcResult<T>> call, long bytes) = await OnOwnThreadAsync(() =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            return (_server.Local.Bind(method)(request).AsTask(), GC.GetAllocatedBytesForCurrentThread() - before);
        });
        Assert.Null((await call).Error);
        Assert.InRange(bytes, 0, Many * IntPtr.Size);
    }
}
