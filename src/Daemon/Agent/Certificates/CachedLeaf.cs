using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>One certificate that the agent keeps, with those who wait for the next. One request serves all of them.</summary>
internal sealed class CachedLeaf
{
    private Task<RpcResult<IssuedCert>>? _fetch;

    /// <summary>Guards everything else here.</summary>
    public Lock Gate { get; } = new();

    public LeafLife Life { get; } = new();

    /// <summary>Requests that wait for a newer one. They see to it that the certificate is renewed in time.</summary>
    public int Waiting { get; set; }

    public DateTimeOffset AskedAt { get; set; }

    /// <summary>The token's permissions at the last request; null if they were unknown. Guarded by the owner's lock.</summary>
    public string? PermissionsVersion { get; set; }

    /// <summary>Joins the fetch that goes on, or begins one.</summary>
    public Task<RpcResult<IssuedCert>> FetchAsync(Func<Task<RpcResult<IssuedCert>>> fetch)
    {
        lock (Gate)
        {
            if (_fetch is not { IsCompleted: false }) _fetch = Task.Run(fetch);
            return _fetch;
        }
    }
}
