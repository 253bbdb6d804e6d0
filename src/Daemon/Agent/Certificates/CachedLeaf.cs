using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>A cached leaf certificate and the requests waiting for its successor. One signing request serves all waiters.</summary>
internal sealed class CachedLeaf
{
    private Task<RpcResult<IssuedCert>>? _fetch;

    /// <summary>Guards <c>Life</c>, <c>Waiting</c> and the in-flight fetch.</summary>
    public Lock Gate { get; } = new();

    public LeafLife Life { get; } = new();

    /// <summary>Number of requests blocking for a newer certificate. These requests drive its timely renewal.</summary>
    public int Waiting { get; set; }

    public DateTimeOffset AskedAt { get; set; }

    /// <summary>The token's permissions at the last request; null if they were unknown. Guarded by the owner's lock.</summary>
    public string? PermissionsVersion { get; set; }

    /// <summary>Joins the in-flight fetch, or starts a new one.</summary>
    public Task<RpcResult<IssuedCert>> FetchAsync(Func<Task<RpcResult<IssuedCert>>> fetch)
    {
        lock (Gate)
        {
            if (_fetch is not { IsCompleted: false }) _fetch = Task.Run(fetch);
            return _fetch;
        }
    }
}
