using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Lists and changes the encryption keys of the gossip pools on behalf of operators. Thread safe; changes to each pool are serialized.
/// </summary>
/// <param name="wan">The WAN pool, or null if the server has none.</param>
/// <param name="others">Forwards operations to the other datacenters' LAN pools. Null if the server has no WAN pool.</param>
internal sealed class KeyringService(IGossipPool lan, IGossipPool? wan, string datacenter, DatacenterCaller? others = null) : IDisposable
{
    private static readonly IReadOnlyDictionary<string, string> NoMessages = new Dictionary<string, string>();
    private static readonly IReadOnlyDictionary<string, int> NoKeys = new Dictionary<string, int>();

    private readonly SemaphoreSlim _lanTurn = new(1, 1);
    private readonly SemaphoreSlim _wanTurn = new(1, 1);

    public async ValueTask<RpcResult<IReadOnlyList<KeyringResponse>>> OperateAsync(KeyringRequest request, ResolvedToken caller)
    {
        if (request.Operation == KeyringOperations.List && !caller.Authorizer.MayRead(AccessResource.Keyring))
            return Fail(InternalMethods.KeyringReadDenied);
        if (request.Operation != KeyringOperations.List && !caller.Authorizer.MayWrite(AccessResource.Keyring))
            return Fail("Modifying keyring denied due to ACLs");
        if (request.LocalOnly && request.Operation != KeyringOperations.List)
            return Fail("argument error: LocalOnly can only be used for List operations");
        if (!KeyringOperations.IsKnown(request.Operation)) return Fail("Invalid keyring operation");
        if (wan is null || request.LocalOnly || request.Forwarded)
            return RpcResult<IReadOnlyList<KeyringResponse>>.Ok([await OperateAsync(lan, _lanTurn, isWan: false, request)]);
        KeyringResponse all = await OperateAsync(wan, _wanTurn, isWan: true, request);
        KeyringResponse local = await OperateAsync(lan, _lanTurn, isWan: false, request);
        return await OperateElsewhereAsync([all, local], request);
    }

    public void Dispose()
    {
        _lanTurn.Dispose();
        _wanTurn.Dispose();
    }

    /// <summary>
    /// Forwards the operation to all other datacenters concurrently. Any failure fails the whole RPC, because the keys were not changed
    /// everywhere. Changes that succeeded are not rolled back.
    /// </summary>
    private async ValueTask<RpcResult<IReadOnlyList<KeyringResponse>>> OperateElsewhereAsync(
        IReadOnlyList<KeyringResponse> here, KeyringRequest request)
    {
        IEnumerable<string> elsewhere = others is null ? [] : KnownDatacenters.Get(datacenter, wan).Where(each => each != datacenter);
        RpcResult<IReadOnlyList<KeyringResponse>>[] results = await Task.WhenAll(
            elsewhere.Select(each => others!.CallAsync(InternalMethods.KeyringOperation, CopyFor(each, request), each).AsTask()));
        return results.Any(static result => result.Error is not null)
            ? results.First(static result => result.Error is not null)
            : RpcResult<IReadOnlyList<KeyringResponse>>.Ok([.. here, .. results.SelectMany(static result => result.Value)]);
    }

    private static KeyringRequest CopyFor(string other, KeyringRequest request) => new()
    {
        Datacenter = other,
        Token = request.Token,
        Operation = request.Operation,
        Key = request.Key,
        RelayFactor = request.RelayFactor,
        Forwarded = true,
        Cancellation = request.Cancellation,
    };

    private static RpcResult<IReadOnlyList<KeyringResponse>> Fail(string error) => RpcResult<IReadOnlyList<KeyringResponse>>.Fail(error);

    private async Task<KeyringResponse> OperateAsync(IGossipPool pool, SemaphoreSlim turn, bool isWan, KeyringRequest request)
    {
        if (!JsonBase64.TryDecode(request.Key, out byte[] key, out string malformed)) return Describe(isWan, null, malformed);
        try
        {
            KeyReport? report = request.Operation == KeyringOperations.List
                ? await pool.ListKeysAsync(request.RelayFactor)
                : await ChangeAsync(pool, turn, key, request);
            return Describe(isWan, report, GetError(report));
        }
        catch (OperationCanceledException)
        {
            return Describe(isWan, null, PoolErrors.Stopped);
        }
    }

    private static async Task<KeyReport?> ChangeAsync(IGossipPool pool, SemaphoreSlim turn, byte[] key, KeyringRequest request)
    {
        await turn.WaitAsync(request.Cancellation);
        try
        {
            return await (request.Operation switch
            {
                KeyringOperations.Install => pool.InstallKeyAsync(key, request.RelayFactor),
                KeyringOperations.Use => pool.UseKeyAsync(key, request.RelayFactor),
                _ => pool.RemoveKeyAsync(key, request.RelayFactor),
            });
        }
        finally
        {
            turn.Release();
        }
    }

    private static string GetError(KeyReport? report) => report switch
    {
        null => "query exceeds limit of 1024 bytes",
        { Errors: > 0 } => $"{report.Errors}/{report.Nodes} nodes reported failure",
        _ when report.ResponseCount != report.Nodes => $"{report.ResponseCount}/{report.Nodes} nodes reported success",
        _ => "",
    };

    private KeyringResponse Describe(bool isWan, KeyReport? report, string error) => new()
    {
        Wan = isWan,
        Datacenter = datacenter,
        Error = error,
        Messages = SortedMap<string>.Create(report?.Messages ?? NoMessages),
        Keys = SortedMap<int>.Create(report?.Keys ?? NoKeys),
        PrimaryKeys = SortedMap<int>.Create(report?.PrimaryKeys ?? NoKeys),
        NumNodes = report?.Nodes ?? 0,
    };
}
