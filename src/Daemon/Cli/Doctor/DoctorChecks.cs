using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Runs the checks of the selected areas once. A check that would only repeat the cause of an outage is left out.</summary>
internal sealed class DoctorChecks(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private static readonly string[] s_needAgent = [Areas.Acls, Areas.Certificates, Areas.Dns, Areas.Settings];
    private static readonly string[] s_needState = [Areas.Dns, Areas.GossipKeys, Areas.Services];
    private static readonly string[] s_needStaleReads = [Areas.Services, Areas.Settings];
    private static readonly string[] s_needServers = [.. ServerDiagnosis.CheckedAreas, .. s_needState, Areas.Federation];

    private readonly CertificateDiagnosis _certificates = new(client, diagnosis, remedies);
    private readonly FederationDiagnosis _federation = new(client, diagnosis, remedies);
    private readonly LeaderDiagnosis _election = new(client, diagnosis, remedies);
    private readonly PeeringDiagnosis _peerings = new(client, diagnosis, remedies);

    public async Task RunAsync()
    {
        Reply leader = await client.GetAsync("/v1/status/leader");
        // An HTTPS port responds to plain HTTP with status 400.
        Finding? tlsProblem = leader.Status is 0 or 400 ? TlsErrors.DiagnoseAgentConnection(leader.Error!, remedies) : null;
        if (tlsProblem is not null)
        {
            _certificates.CheckOwn(isNeeded: true);
            diagnosis.Add(tlsProblem);
        }

        if (leader.Status == 0 || tlsProblem is not null)
        {
            diagnosis.MarkUnknown(Areas.All, $"cannot reach the agent: {leader.Error}");
            return;
        }

        bool lacksLeader = leader.TryRead(static root => root.Text(), out string? address, out _) && address.Length == 0;
        bool isBootstrapped = !lacksLeader || await _election.IsBootstrappedAsync();
        if (!isBootstrapped) diagnosis.ExplainUnknownTokens();
        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(static root => new AgentInfo(root), out AgentInfo? agent, out string error))
            diagnosis.MarkUnknown(s_needAgent, error, "agent:read");
        _certificates.CheckOwn(isNeeded: agent is not { VerifiesHttpsClients: false });
        await _certificates.RunAsync(agent);
        var membership = new MembershipDiagnosis(diagnosis, remedies);
        if (diagnosis.IsSelected(Areas.Membership)) membership.CheckNodeIds((await client.ListLanAsync()).Members);
        await new OldServerDiagnosis(client, diagnosis).RunAsync();
        bool reachesServer = membership.Run(leader, agent, client.IsLocalDatacenter);
        if (!reachesServer)
        {
            MarkUnreachable("the agent cannot reach a server");
        }
        else if (ImportDiagnosis.TryReport(leader.Error, diagnosis))
        {
            MarkUnreachable("not checked until Consul's data is imported");
        }
        else if (!client.IsLocalDatacenter && leader.Status == 500 && !RpcErrors.MentionsNoLeader(leader.Error!))
        {
            await _federation.ReportUnreachableAsync(client.Datacenter, leader, isPrimary: false);
            MarkUnreachable($"the agent cannot reach a server of {client.Datacenter}");
        }
        else
        {
            await CheckClusterAsync(agent, lacksLeader, isBootstrapped);
        }

        if (agent is null) return;
        membership.CheckUdp(agent);
        PerformanceDiagnosis.CheckClient(agent, diagnosis);
        new StaleDnsDiagnosis(diagnosis).Run(agent, reachesServer);
        await new AgentDiagnosis(client, diagnosis, remedies, _certificates).RunAsync(agent);
        await new ProxyDiagnosis(client, diagnosis).RunAsync(agent);
        new SecurityDiagnosis(diagnosis, remedies).Run(agent);
    }

    private void MarkUnreachable(string reason)
    {
        diagnosis.MarkUnknown(s_needServers, reason);
        _peerings.MarkUnavailable(reason);
    }

    private async Task CheckClusterAsync(AgentInfo? agent, bool lacksLeader, bool isBootstrapped)
    {
        var servers = new ServerDiagnosis(client, diagnosis, remedies, _certificates);
        bool hasReports = await servers.RunAsync();
        if (lacksLeader && !hasReports) await _election.ReportAsync(isBootstrapped);
        await new ApiVersionDiagnosis(client, diagnosis).RunAsync();
        await _federation.RunAsync(agent);
        await _peerings.RunAsync(agent, hasLeader: hasReports ? servers.HasLeader : !lacksLeader);
        if (!isBootstrapped)
        {
            diagnosis.MarkUnknown(s_needState, "not checked until the queried server belongs to a cluster with a leader");
            return;
        }

        await new KeyringDiagnosis(client, diagnosis, remedies).RunAsync(agent);
        if (lacksLeader && diagnosis.IsSelected(s_needStaleReads) && await _election.HoldsStaleReadsAsync())
            diagnosis.MarkUnknown(s_needStaleReads, "not checked, because a restarted server serves no data until it has a leader");
        else await CheckStoredDataAsync(agent, servers.ShortOfMemory);
        if (agent is { HasAcls: true } && !lacksLeader && servers.ShortOfMemory is null)
            await new DepartedTokenDiagnosis(client, diagnosis, remedies).RunAsync();
        if (agent is not null) await new DnsDiagnosis(client, diagnosis, remedies).RunAsync(agent);
    }

    /// <param name="shortOfMemory">The name of a server whose memory is nearly full, or null.</param>
    private async Task CheckStoredDataAsync(AgentInfo? agent, string? shortOfMemory)
    {
        await new MeshDiagnosis(client, diagnosis, remedies, _certificates).RunAsync();
        if (shortOfMemory is { } name)
            diagnosis.MarkSkipped(Areas.Services, $"the memory of {name} is nearly full, and reading the whole catalog could exhaust it");
        else await new ServiceDiagnosis(client, diagnosis, remedies).RunAsync(agent);
    }
}
