using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Restricts snapshots to callers that can manage ACLs, because a snapshot contains all secrets and a restore can introduce new ones.
/// </summary>
internal sealed class GuardedSnapshots(ISnapshots snapshots, ITokenResolver tokens) : ISnapshots
{
    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request) =>
        await AuthorizeAsync(request) is { } rejection ? RpcResult<Stream>.Fail(rejection) : await snapshots.SaveAsync(request);

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive) =>
        await AuthorizeAsync(request) is { } rejection
            ? RpcResult<IReadOnlyList<string>>.Fail(rejection) : await snapshots.RestoreAsync(request, archive);

    private async ValueTask<string?> AuthorizeAsync(DcSpecificRequest request)
    {
        ResolvedToken caller = await tokens.ResolveAsync(request.Token);
        if (caller.Error is { } unresolved) return unresolved;
        return caller.Authorizer.MayWrite(AccessResource.Snapshot)
            ? null : Denial.Evaluate(caller, AccessResource.Snapshot, static (authorizer, resource) => authorizer.MayWrite(resource));
    }
}
