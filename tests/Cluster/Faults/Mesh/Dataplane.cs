using System.Collections.Concurrent;
using System.Net;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>The resources that a proxy holds at one moment.</summary>
internal sealed record HeldResources(DeltaResource[] Listeners, DeltaResource[] Assignments)
{
    /// <summary>The ports of all endpoints, in ascending order.</summary>
    public int[] Ports => [.. Assignments.SelectMany(DeltaClient.GetPorts).Order()];

    public DeltaResource? PublicListener => Array.Find(Listeners, IsPublic);

    public static bool IsPublic(DeltaResource listener) => listener.Name.StartsWith("public_listener", StringComparison.Ordinal);
}

/// <summary>
/// Follows a catalog proxy over delta xDS until the round ends. It stays with a server for as long as its stream is open, so a reconnect
/// cannot hide a stream that has stalled. It runs on the server's host, so it also stays with a server that is cut off.
/// </summary>
/// <param name="server">The position of the first server in <see cref="Deployment.Servers"/>.</param>
internal sealed class Dataplane(Round round, string proxyId, string token, int server)
{
    private const string Unauthenticated = "16: ";

    private readonly ConcurrentDictionary<ClusterAgent, bool> _denyingServers = new();
    private volatile HeldResources _held = new([], []);

    public HeldResources Held => _held;

    /// <summary>Whether every server has ended a stream because it does not know the token.</summary>
    public bool IsDeniedEverywhere => _denyingServers.Count == round.Deployment.Servers.Length;

    private ClusterAgent Server => round.Deployment.Servers[Volatile.Read(ref server) % round.Deployment.Servers.Length];

    /// <param name="inspect">Checks each response before the proxy accepts it.</param>
    public void Start(Action<DeltaUpdate> inspect) => _ = round.Spawn(async _ =>
    {
        var target = new AdsTarget(new DnsEndPoint("servers", Deployment.GrpcPort))
        {
            Token = token,
            Connect = cancellation => Server.ConnectAsync(Deployment.GrpcPort, cancellation),
            Cancellation = round.Ended,
        };
        using var client = new DeltaClient(target, proxyId) { NodeName = Deployment.ExternalNode };
        while (true)
        {
            string status = await FollowAsync(client, inspect);
            round.History.Add($"{this} ended: {status}");
            if (status.StartsWith(Unauthenticated, StringComparison.Ordinal)) _denyingServers[Server] = true;
            await round.DelayAsync(1);
            Interlocked.Increment(ref server);
            client.Reconnect();
        }
    });

    public override string ToString() => $"the stream of {proxyId} at {Server.Name}";

    /// <returns>Why the stream has ended.</returns>
    private async Task<string> FollowAsync(DeltaClient client, Action<DeltaUpdate> inspect)
    {
        client.Send(DeltaClient.Clusters);
        try
        {
            while (await client.ReceiveAsync() is { } update)
            {
                IEnumerable<string> names = update.Resources.Select(resource => resource.Name.Split('.')[0]);
                round.History.Add($"{this}: {update.Type.Split('.')[^1]} [{string.Join(' ', names)}], {update.Removed.Count} removed");
                inspect(update);
                client.Accept(update);
                _held = new HeldResources([.. client[DeltaClient.Listeners].Values], [.. client[DeltaClient.Endpoints].Values]);
            }

            return client.Status!;
        }
        catch (Exception ex) when (ApiClient.IsConnectionError(ex))
        {
            round.Ended.ThrowIfCancellationRequested();
            return ex.Message;
        }
    }
}
