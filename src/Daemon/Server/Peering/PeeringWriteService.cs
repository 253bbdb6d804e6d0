using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// The RPCs that create, resume and delete peerings, on the leader. Each ends with a single command, so a failed request leaves at most a
/// <see cref="ProvisionalPeering"/>. The streams follow the stored records. Thread safe.
/// </summary>
internal sealed class PeeringWriteService(IServerContext server, CommandProposer commands, IPeeringStreams streams)
{
    private const string NeedsMesh = "connect.enabled must be set to true in the server's configuration when generating peering tokens";
    private const string NeedsTlsPort = "TLS for gRPC must be enabled when generating peering tokens: set ports.grpc_tls on the servers";
    private const string NeedsRoots = "the mesh CA has not finished initializing; try again";

    /// <summary>How long a request waits for the leader to remove what is left of an earlier peering with the same name.</summary>
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromSeconds(5);

    public void AddTo(MethodTable table) => table
        .Serve(PeeringMethods.GenerateToken, GenerateTokenAsync)
        .Serve(PeeringMethods.Establish, EstablishAsync)
        .Serve(PeeringMethods.Delete, DeleteAsync)
        .Serve(PeeringMethods.Resume, ResumeAsync);

    private async ValueTask<RpcResult<PeeringCreation>> GenerateTokenAsync(PeeringGenerateTokenRequest request)
    {
        string? error = Check(request.PeerName, request.Partition, request.Meta)
            ?? PeeringTokenText.CheckAddresses(request.ServerExternalAddresses)
            ?? (!server.Config.Connect.Enabled ? NeedsMesh : server.Config.Ports.GrpcTls <= 0 ? NeedsTlsPort : null)
            ?? await PrepareAsync(request.PeerName);
        if (error is not null) return Fail(error);

        using IDisposable held = await streams.LockRecordsAsync();
        ClusterState state = server.Store.Current;
        ClusterPeering? stored = state.Peering(request.PeerName, watches: null).Value;
        if (CheckStored(stored, isDialer: false) is { } conflict) return Fail(conflict);
        IReadOnlyList<CARoot> roots = state.CaRoots(watches: null).Value;
        if (roots.Count == 0 || GetServerName(state) is not { } serverName) return Fail(NeedsRoots);
        RpcResult<IReadOnlyList<string>> addresses = streams.FindAdvertisedAddresses(state);
        if (addresses.Error is { } unreachable) return Fail(unreachable);

        ClusterPeering peering = stored switch
        {
            null => new ClusterPeering { Id = CreateUuid(), Name = request.PeerName, Meta = request.Meta, State = PeeringState.Pending },
            { State: PeeringState.Terminated } => stored with { State = PeeringState.Pending, PeerCaPems = null },
            _ => stored,
        };
        var token = new PeeringToken
        {
            Roots = [.. roots.Select(static root => root.RootCert.EndsWith('\n') ? root.RootCert : root.RootCert + "\n")],
            ManualServerAddresses = request.ServerExternalAddresses is { Count: > 0 } manual ? manual : null,
            ServerAddresses = addresses.Value,
            ServerName = serverName,
            PeerId = peering.Id,
            EstablishmentSecret = PeeringTokenText.CreateSecret(),
            Remote = new PeeringTokenRemote("", server.Datacenter, server.Config.Node.Locality),
        };
        string[] warnings = [PeeringWarnings.ForToken(server.Config.Addresses, token), PeeringWarnings.ForExports(state, peering.Name)];
        error = await WriteAsync(peering, PeeringSecretsRequest.Generate(peering.Id, token.EstablishmentSecret));
        if (error is not null) return Fail(error);
        return new PeeringCreation(PeeringTokenText.Encode(token), PeeringWarnings.Join(warnings));
    }

    private async ValueTask<RpcResult<PeeringCreation>> EstablishAsync(PeeringEstablishRequest request)
    {
        if (Check(request.PeerName, request.Partition, request.Meta) is { } invalid) return Fail(invalid);
        RpcResult<PeeringToken> decoded = PeeringTokenText.Decode(request.PeeringToken);
        // The exchange spends the token, so everything that could reject the write is checked before it.
        if ((decoded.Error ?? await PrepareAsync(request.PeerName)) is { } error) return Fail(error);
        PeeringToken token = decoded.Value;
        RpcResult<ClusterPeering> planned = CreateDialer(request, token);
        if (planned.Error is { } conflict) return Fail(conflict);
        RpcResult<IAsyncDisposable?> opened = await streams.OpenGatewayRouteAsync(planned.Value);
        if (opened.Error is { } unrouted) return Fail(unrouted);
        await using IAsyncDisposable? route = opened.Value;
        RpcResult<string> secret = await streams.ExchangeSecretAsync(planned.Value, token.EstablishmentSecret);
        if (secret.Error is { } denied) return Fail(denied);

        using IDisposable held = await streams.LockRecordsAsync();
        RpcResult<ClusterPeering> dialer = CreateDialer(request, token);
        if (dialer.Error is { } raced) return Fail(raced);
        string warning = PeeringWarnings.ForDialer(server.Store.Current, dialer.Value);
        return await WriteAsync(dialer.Value, PeeringSecretsRequest.Establish(dialer.Value.Id, secret.Value)) is { } unwritten
            ? Fail(unwritten) : new PeeringCreation(PeeringToken: "", warning);
    }

    private async ValueTask<RpcResult<bool>> DeleteAsync(PeeringNameRequest request)
    {
        using IDisposable held = await streams.LockRecordsAsync();
        if (server.Store.Current.Peering(request.Name, watches: null).Value is not { State: not PeeringState.Deleting } stored) return true;
        return await WriteAsync(stored.MarkDeleted(GoTime.From(server.Time.GetUtcNow().UtcDateTime)), secrets: null) is { } error
            ? RpcResult<bool>.Fail(error) : true;
    }

    /// <summary>Any write ends the pause, so the record is written unchanged.</summary>
    private async ValueTask<RpcResult<bool>> ResumeAsync(PeeringNameRequest request)
    {
        using IDisposable held = await streams.LockRecordsAsync();
        ClusterState state = server.Store.Current;
        if (state.Peering(request.Name, watches: null).Value is not { } stored) return false;
        return state.IsPaused(stored) && await WriteAsync(stored, secrets: null) is { } error ? RpcResult<bool>.Fail(error) : true;
    }

    /// <summary>Returns the record that a token creates or replaces in the current state.</summary>
    private RpcResult<ClusterPeering> CreateDialer(PeeringEstablishRequest request, PeeringToken token)
    {
        ClusterState state = server.Store.Current;
        ClusterPeering? stored = state.Peering(request.PeerName, watches: null).Value;
        if (CheckStored(stored, isDialer: true) is { } conflict) return RpcResult<ClusterPeering>.Fail(conflict);
        if (token.ServerName.Equals(GetServerName(state), StringComparison.OrdinalIgnoreCase))
        {
            return RpcResult<ClusterPeering>.Fail(
                $"cannot create a peering within the same cluster {GoText.Quote(token.ServerName)}. Use the token in the other cluster");
        }

        // The addresses from a running stream are more recent than those in a token.
        bool isConnected = stored is { IsActive: true } && stored.PeerId == token.PeerId
            && streams.Find(stored.Id) is { IsConnected: true };
        return new ClusterPeering
        {
            Id = stored?.Id ?? CreateUuid(),
            Name = request.PeerName,
            Meta = request.Meta,
            State = PeeringState.Establishing,
            PeerId = token.PeerId,
            PeerCaPems = token.Roots,
            PeerServerName = token.ServerName,
            PeerServerAddresses = isConnected ? stored!.PeerServerAddresses
                : token.ServerAddresses is { Count: > 0 } addresses ? addresses : token.ManualServerAddresses,
            ManualServerAddresses = token.ManualServerAddresses,
            Remote = token.Remote is { } remote ? new PeeringRemote(remote.Partition, remote.Datacenter, remote.Locality) : null,
        };
    }

    /// <summary>Waits until the name can be used. Returns an error if no peering can be stored.</summary>
    private async ValueTask<string?> PrepareAsync(string name)
    {
        if (commands.Levels is { } levels && (await levels.DecideAsync(new LevelRequest(ClusterPeering.Feature))).Error is { } tooOld)
            return tooOld;
        long start = server.Time.GetTimestamp();
        while (true)
        {
            var watches = new WatchSet();
            ClusterState state = server.Store.Current;
            if (!state.AwaitsPeeringCleanup(name, watches)) return null;
            TimeSpan left = s_cleanupTimeout - server.Time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                return $"{PeeringErrors.MarkedForDeletion}: the imports of {GoText.Quote(name)} are still being removed; try again";
            await server.Store.Watches.WaitAsync(watches, state.Version, left, CancellationToken.None);
        }
    }

    private async ValueTask<string?> WriteAsync(ClusterPeering peering, PeeringSecretsRequest? secrets) =>
        ProposalError.Describe(await commands.ProposeAsync(new PeeringWriteRequest(peering, secrets)));

    private string? GetServerName(ClusterState state) => DiscoveryChainService.TrustDomain(state, watches: null) is { } trustDomain
        ? PeeringNames.ServerName(server.Datacenter, trustDomain) : null;

    private static string? Check(string name, string partition, SortedMap<string>? meta) => Unsupported.CheckPartition(partition)
        ?? PeeringNames.Check(name) ?? (ServiceMeta.Check(kind: "", meta) is { } error ? $"meta tags failed validation: {error}" : null);

    private static string? CheckStored(ClusterPeering? stored, bool isDialer) => stored switch
    {
        { State: PeeringState.Deleting } => PeeringErrors.MarkedForDeletion,
        not null when stored.IsDialer != isDialer => $"cannot create peering with name: {GoText.Quote(stored.Name)}; there is "
            + (isDialer ? "an existing peering expecting to be dialed" : "already an established peering"),
        _ => null,
    };

    private static string CreateUuid() => Guid.NewGuid().ToString();

    private static RpcResult<PeeringCreation> Fail(string error) => RpcResult<PeeringCreation>.Fail(error);
}
