using System.Collections.Concurrent;
using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent.Execution;

/// <summary>A fake KV store that accepts writes from one session and records their order.</summary>
internal sealed class StoredKeys
{
    private readonly string _session;
    private readonly ConcurrentDictionary<string, byte[]> _values = new(StringComparer.Ordinal);

    public StoredKeys(string session)
    {
        _session = session;
        Calls = new MethodTable().Serve(KvsMethods.Apply, ApplyAsync).Serve(KvsMethods.Get, GetAsync).AsServices();
    }

    public RpcServices Calls { get; }

    public ConcurrentQueue<(string Key, string Value)> Written { get; } = new();

    /// <summary>When true, only the leader has the stored keys, so stale reads miss them.</summary>
    public bool LeaderOnly { get; init; }

    /// <summary>False once the session has ended.</summary>
    public bool Open { get; set; } = true;

    public string this[string key]
    {
        set => _values[key] = Encoding.UTF8.GetBytes(value);
    }

    private ValueTask<RpcResult<bool>> ApplyAsync(KvsRequest request)
    {
        if (!Open || request.DirEnt.Session != _session) return new(RpcResult<bool>.Fail("invalid session"));
        Assert.Equal(KvsOp.Lock, request.Op);
        Written.Enqueue((Encoding.UTF8.GetString(request.DirEnt.Key), Encoding.UTF8.GetString(request.DirEnt.Value!)));
        return new(RpcResult<bool>.Ok(true));
    }

    private ValueTask<RpcResult<KvRow?>> GetAsync(KeyRequest request)
    {
        bool known = _values.TryGetValue(Encoding.UTF8.GetString(request.Key.Span), out byte[]? value) && !(LeaderOnly && request.AllowStale);
        return new(RpcResult<KvRow?>.Ok(known ? new DirEntry { Key = request.Key.ToArray(), Value = value } : default(KvRow?)));
    }
}
