using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>
/// The HTTPS requests to one server while its CA changes. The server must prove its name with one of the given CAs, but its certificates
/// may have expired: that is one of the states to repair.
/// </summary>
internal sealed class ServerConnection : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    private readonly ConsulClient _client;

    /// <exception cref="CommandException">The token or the operator's certificate cannot be read.</exception>
    public ServerConnection(ClusterDirectory directory, HostIdentity server, IReadOnlyList<X509Certificate2> cas)
    {
        X509ChainPolicy policy = ChainPolicies.Create([.. cas]);
        policy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        ClientSettings settings = directory.CreateClientSettings(DatacenterDescription.FormatUrl(server.Address), server.Datacenter) with
        {
            CaFile = "",
            ChainPolicy = policy,
            SecureConnectTimeout = TimeSpan.FromSeconds(3),
        };
        (_client, Server) = (RunningCluster.CreateClient(settings), server);
    }

    public HostIdentity Server { get; }

    /// <exception cref="CommandException">The server has a later CA history than the directory, or an earlier clock.</exception>
    public async Task<Reply> SendIssuerAsync(ClusterCa ca)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(ca.CreateIssuer(Server.Name).ToPem()));
        Reply reply = await SendAsync(HttpMethod.Put, AgentIssuerEndpoint.Path, body);
        string reason = Encoding.UTF8.GetString(reply.Body).Trim();
        return (HttpStatusCode)reply.Status switch
        {
            HttpStatusCode.Conflict => throw new CommandException(
                $"{Server.Name} rejects this directory's CA: {reason}. {DirectoryCheck.UseCurrentDirectory}"),
            HttpStatusCode.PreconditionFailed => throw new CommandException(
                $"{Server.Name} rejects a new issuer: {reason}. Correct the clock of this host or of that server, and retry."),
            _ => reply,
        };
    }

    /// <summary>Returns the members of the server's datacenter, or null and the reason why the server's view cannot be relied on.</summary>
    public async Task<(ClusterMember[]? Members, string Error)> ReadMembersAsync()
    {
        Reply leader = await SendAsync(HttpMethod.Get, "/v1/status/leader");
        if (!leader.TryRead(static root => root.Text(), out string? address, out string error)) return (null, error);
        if (address.Length == 0) return (null, "there is no leader");
        Reply reply = await SendAsync(HttpMethod.Get, "/v1/agent/members");
        if (!reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? members, out error)) return (null, error);
        return members.Length == 0 || reply.IsFilteredByAcls ? (null, "the management token cannot list the members") : (members, "");
    }

    public void Dispose() => _client.Dispose();

    private async Task<Reply> SendAsync(HttpMethod method, string path, HttpContent? body = null)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            return await _client.SendAsync(method, path, query: null, body, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return Reply.Unreachable($"no response from {_client.Settings.Address}");
        }
    }
}
