using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Pools;

/// <summary>Serves the event and keyring RPCs with replies configured by the test, and records the requests.</summary>
internal sealed class StubInternal
{
    public StubInternal() => Calls = new MethodTable()
        .Serve(InternalMethods.EventFire, EventFireAsync)
        .Serve(InternalMethods.KeyringOperation, KeyringOperationAsync)
        .AsServices();

    public RpcServices Calls { get; }

    public string? Error { get; set; }

    public IReadOnlyList<KeyringResponse> Pools { get; set; } = [];

    public EventFireRequest? Fired { get; private set; }

    public KeyringRequest? Operated { get; private set; }

    public static KeyringResponse Pool(bool wan, int nodes, string error = "", params (string Member, string Text)[] messages) => new()
    {
        Wan = wan,
        Datacenter = "dc1",
        Error = error,
        Messages = SortedMap<string>.Create(messages.Select(static m => KeyValuePair.Create(m.Member, m.Text))),
        Keys = SortedMap<int>.Create([new("a2V5", nodes), new("b2xk", 1)]),
        PrimaryKeys = SortedMap<int>.Create([new("a2V5", nodes)]),
        NumNodes = nodes,
    };

    private ValueTask<RpcResult<bool>> EventFireAsync(EventFireRequest request)
    {
        Fired = request;
        return new(Error is null ? RpcResult<bool>.Ok(true) : RpcResult<bool>.Fail(Error));
    }

    private ValueTask<RpcResult<IReadOnlyList<KeyringResponse>>> KeyringOperationAsync(KeyringRequest request)
    {
        Operated = request;
        return new(Error is null ? RpcResult<IReadOnlyList<KeyringResponse>>.Ok(Pools) : RpcResult<IReadOnlyList<KeyringResponse>>.Fail(Error));
    }
}
