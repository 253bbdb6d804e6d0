using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Sends the requests of one run of checks. Each request has a timeout, so an unresponsive agent is reported.</summary>
/// <param name="datacenter">The datacenter to check, or empty for the agent's datacenter.</param>
/// <param name="cancellation">Ends the run with an <see cref="OperationCanceledException"/>.</param>
internal sealed class DoctorClient(ConsulClient client, string datacenter, CancellationToken cancellation)
{
    private const int TimeoutSeconds = 30;

    /// <summary>Whether the servers being checked are in the agent's datacenter, as far as the flags show.</summary>
    public bool IsLocalDatacenter => datacenter.Length == 0;

    public async Task<Reply> GetAsync(string path, QueryText? query = null)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            return await client.GetAsync(path, query, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return Reply.Unreachable($"no response to GET {path} within {TimeoutSeconds} seconds");
        }
    }
}
