using System.Diagnostics;
using System.Net;
using System.Text;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Spreads simulated client agents over the servers' RPC ports, and changes the service that all of them watch.</summary>
internal sealed class ClientsWorkload(BenchTarget target, BenchData data) : FanOutWorkload(target, data)
{
    public const string Clients = "clients";

    private const int DefaultRpcLimit = 100;

    /// <summary>The clients per server that connect between two checks of the remaining capacity.</summary>
    private const int Batch = 128;

    private readonly Lock _gate = new();
    private ClientGroupSettings _settings = null!;
    private ClientGroup? _group;
    private BenchTally? _tally;

    public override string Title => "simulating client agents";

    public override string Unit => Clients;

    protected override string[] Resources => ["key", "node", "service", "session"];

    private ClientGroup Group => _group ??= new ClientGroup(_settings);

    public override async Task<BenchResult> MeasureAsync(long load, BenchTally tally)
    {
        if (load < Group.Count) await RemoveClientsAsync();
        lock (_gate) _tally = tally;
        try
        {
            ulong term = await Group.ReadTermAsync();
            int added = (int)load - Group.Count;
            long begin = Stopwatch.GetTimestamp();
            await GrowAsync((int)load).WaitAsync(Target.Interrupted);
            TimeSpan connectTime = Stopwatch.GetElapsedTime(begin);
            BenchResult result = await MeasureChangesAsync((int)load, tally);
            Activity = "checking the sessions";
            int lost = await CountLostAsync(tally);
            long elections = term == 0 ? 0 : (long)(Math.Max(term, await Group.ReadTermAsync()) - term);
            return result with { Clients = new ClientFigures(added, connectTime, lost), Elections = elections };
        }
        finally
        {
            lock (_gate) _tally = null;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (_group is not null) await _group.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async Task<ConnectionBudget?> InspectAsync()
    {
        BenchAgent agent = (await Target.ReadAgentAsync(isRequired: true))!;
        _settings = new ClientGroupSettings
        {
            Datacenter = GetDatacenter(agent),
            Servers = BenchTarget.Parse(await Target.GetAsync("/v1/status/peers"), "list the servers", static root => root.Items()
                .Select(static peer => IPEndPoint.TryParse(peer.Text(), out IPEndPoint? at) ? at : null).OfType<IPEndPoint>().ToArray()),
            Sources = Flags.Sources,
            GetToken = _ => Target.Client.Token,
            NamePrefix = Data.Name + "-",
            KeyPrefix = Data.Folder,
            NodeMeta = SortedMap<string>.Create([new(BenchData.OwnerMetaKey, Data.Name)]),
            AllowStale = Target.IsStale,
            Failed = CountFailure,
        };
        _settings = _settings with
        {
            Tls = Flags.JoinTokenFile.Length > 0 ? await FetchCertificateAsync() : agent.UsesRpcTls ? CreateTlsSettings(agent) : null,
        };
        _settings = _settings with { Servers = await FindReachableAsync() };
        int servers = _settings.Servers.Count;
        if (agent.IsServer && agent.Datacenter == _settings.Datacenter)
            return ConnectionBudget.ForRpc(agent.RpcLimit, servers, Flags);
        if (Flags.IsRamp && ConnectionBudget.ForRpc(DefaultRpcLimit, servers, Flags) is { } usual && Flags.LastLoad > usual.Connections)
            Target.Warn($"a limit that only servers report may end the ramp: by default, {usual.Reason}");
        return null;
    }

    /// <summary>In Consul, a query for a missing key wakes for writes near that key. These folders keep the run's marker away.</summary>
    protected override async Task CreateDataAsync()
    {
        foreach (string folder in (string[])[SimulatedClient.NodeKeys, SimulatedClient.ConfigKeys])
            await Target.PutAsync("write a test key", BenchTarget.GetKeyPath(Data.Folder + folder), []);
    }

    protected override Task ChangeAsync(long version) => Requests.RegisterAsync(0, _settings.GetService(0), version);

    protected override Task<Task<long?>[]> ExpectChangeAsync(BenchTally tally, CancellationToken cancellation) =>
        Task.FromResult(Array.ConvertAll(Group.ExpectChange(), async arrival => (long?)await arrival.WaitAsync(cancellation)));

    private TlsSettings CreateTlsSettings(BenchAgent agent)
    {
        ClientSettings own = Target.Client.Settings;
        if (own.CaFile.Length + own.CaPath.Length == 0)
            throw new CallFailedException("RPCs need TLS; pass -join-token-file, or -ca-file, -client-cert and -client-key");
        return new TlsSettings
        {
            CaFile = own.CaFile,
            CaPath = own.CaPath,
            CertFile = own.ClientCert,
            KeyFile = own.ClientKey,
            VerifyOutgoing = true,
            VerifyServerHostname = agent.VerifiesServerName,
            Domain = agent.Domain,
        };
    }

    private async Task<TlsSettings> FetchCertificateAsync()
    {
        (ReadOnlyMemory<byte> text, string? error) = TextInput.ReadFile(Flags.JoinTokenFile);
        if (error is not null) throw new CallFailedException(error);
        try
        {
            JoinToken token = JoinTokenText.Parse(Encoding.UTF8.GetString(text.Span), Flags.JoinTokenFile);
            if (token.IsForServer) throw new CallFailedException($"{Flags.JoinTokenFile} is a server token; pass a client token");
            var client = new HostJoinClient(token, current: null, static tls => new TcpDialer(tls), TimeProvider.System);
            HostJoinResult result = await client.JoinAsync(_settings.Servers, new HostJoinRequest(), Target.Interrupted);
            return HostJoinClient.CreateTlsSettings(result.Cas, result.Reply.Certificate, result.Key);
        }
        catch (Exception ex) when (ex is ConfigException or CertificateException)
        {
            throw new CallFailedException(ex.Message);
        }
    }

    private async Task<IPEndPoint[]> FindReachableAsync()
    {
        await using var probe = new ClientGroup(_settings);
        string?[] errors =
            await Task.WhenAll(_settings.Servers.Select(server => probe.ProbeAsync(server, 1))).WaitAsync(Target.Interrupted);
        if (!errors.Contains(null))
        {
            throw new CallFailedException($"no server accepts RPCs from this host ({errors.FirstOrDefault() ?? "there are no servers"}); "
                + "check the firewall, and with TLS, -ca-file, -client-cert and -client-key");
        }

        foreach (string error in errors.OfType<string>()) Target.Warn($"skipping a server: {error}");
        return [.. _settings.Servers.Where((_, index) => errors[index] is null)];
    }

    /// <summary>Connects all new clients before any registers, so that a limit on connections is found early.</summary>
    private async Task GrowAsync(int count)
    {
        while (Group.Count < count)
        {
            Activity = $"{Group.Count} clients connected";
            string? error = await Group.ConnectAsync(Math.Min(Batch * _settings.Servers.Count, count - Group.Count));
            foreach (IPEndPoint server in _settings.Servers) error ??= await Group.ProbeAsync(server, ConnectionBudget.Spare);
            if (error is null) continue;
            throw new CallFailedException($"a server is overloaded, or accepts no more connections from this host ({error}); "
                + "lower -connections, pass more addresses with -source-addr, "
                + $"or raise the servers' {ConnectionBudget.RpcSetting} and open file limit");
        }

        await Group.StartAsync(activity => Activity = activity);
    }

    /// <summary>The next step starts with new clients, because those of a failed step may have lost their sessions.</summary>
    private async Task RemoveClientsAsync()
    {
        Activity = "removing the clients";
        (ClientGroup old, _group) = (Group, null);
        await old.DisposeAsync();
        await Data.RemoveNodesAsync();
    }

    private async Task<int> CountLostAsync(BenchTally tally)
    {
        using var giveUp = new CancellationTokenSource();
        using CancellationTokenRegistration interrupt = Target.Interrupted.Register(() => giveUp.CancelAfter(Flags.Grace));
        try
        {
            return await Group.CountLostAsync().WaitAsync(giveUp.Token);
        }
        catch (Exception ex) when (ex is CallFailedException or OperationCanceledException)
        {
            tally.AddFailure($"the sessions could not be checked: {ex.Message}");
            return 0;
        }
    }

    /// <summary>The clients continue to run while a finished step's tally is read.</summary>
    private void CountFailure(string error)
    {
        lock (_gate) _tally?.AddFailure(error);
    }
}
