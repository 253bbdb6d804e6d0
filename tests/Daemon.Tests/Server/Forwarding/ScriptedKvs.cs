using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>A fake KV endpoint whose RPC results are scripted by the test.</summary>
/// <param name="handler">Maps the 1-based RPC number to an error message, or to null for success.</param>
internal sealed class ScriptedKvs(Func<int, Task<string?>> handler)
{
    private int _calls;

    public MethodTable Methods => new MethodTable().Serve(KvsMethods.Apply, ApplyAsync).Serve(KvsMethods.Get, GetAsync);

    public int Calls => Volatile.Read(ref _calls);

    private async ValueTask<RpcResult<bool>> ApplyAsync(KvsRequest request) =>
        await handler(Interlocked.Increment(ref _calls)) is { } error ? RpcResult<bool>.Fail(error) : RpcResult<bool>.Ok(true);

    private async ValueTask<RpcResult<KvRow?>> GetAsync(KeyRequest request) =>
        await handler(Interlocked.Increment(ref _calls)) is { } error
            ? RpcResult<KvRow?>.Fail(error)
            : RpcResult<KvRow?>.Ok(new DirEntry { Key = [1], Value = [2] }, new QueryMeta(7, 0, KnownLeader: true));
}
