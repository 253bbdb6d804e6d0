using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>A cached leaf certificate and the requests waiting for its successor. One signing request serves all waiters.</summary>
internal sealed class CachedLeaf
{
    private (Task<RpcResult<IssuedCert>> Task, string Token)? _fetch;

    /// <summary>Guards <c>Renewal</c>, <c>Waiting</c> and the in-flight fetch.</summary>
    public Lock Gate { get; } = new();

    public LeafRenewal Renewal { get; } = new();

    /// <summary>Number of requests blocking for a newer certificate. These requests drive its timely renewal.</summary>
    public int Waiting { get; set; }

    /// <summary>Joins the in-flight fetch, or starts a new one. If another token's fetch is denied, this token is tried next.</summary>
    public async Task<RpcResult<IssuedCert>> FetchAsync(string token, Func<Task<RpcResult<IssuedCert>>> fetch)
    {
        while (true)
        {
            (Task<RpcResult<IssuedCert>> Task, string Token) current;
            lock (Gate) _fetch = current = _fetch is { Task.IsCompleted: false } inFlight ? inFlight : (Task.Run(fetch), token);
            RpcResult<IssuedCert> result = await current.Task;
            if (current.Token == token || result.Error is null || !RpcErrors.IsAclDenied(result.Error)) return result;
        }
    }
}
