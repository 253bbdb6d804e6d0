using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init add</c>: creates the files and tokens of further hosts for a cluster that <c>init</c> created.</summary>
internal sealed class InitAddCommand : HostFilesCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _datacenter;

    public InitAddCommand()
        : base(AllRoles) => (_address, _datacenter) = (AddAddressFlag(), AddDatacenterFlag());

    public override string Name => "init add";

    public override string Synopsis => "Creates the files and tokens for further hosts";

    protected override string Usage => """
        Usage: consul-fast init add [options] [-server NAME=IP...] [-client NAME=IP...]

          Writes a configuration directory for each new host of a cluster that was
          created with "consul-fast init". The cluster must be running: the command
          reads its gossip key and servers, and creates the hosts' tokens. It uses the
          CA and the management token in DIR/admin, and keeps DIR up to date.

          Autopilot's min_quorum rises with the number of servers, but never keeps a
          failed server that a new one replaces. New servers only join the cluster. If all
          servers have lost their data, use "consul-fast init rebuild".

              $ consul-fast init add -client app2=10.0.0.5
              $ consul-fast init add -server s4=10.0.0.6 -server s5=10.0.0.7
              $ consul-fast init add -datacenter=dc2 -read-replica r1=10.1.0.9
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        NewHost[] hosts = ParseHosts(arguments);
        if (hosts.Length == 0) throw new CommandException("Name the hosts to add with -server, -read-replica or -client, as NAME=IP.");
        ClusterDescription description = directory.ReadCluster();
        DatacenterDescription datacenter = description.Get(_datacenter.Value);
        CheckHostsAreNew(directory, hosts);
        using ClusterCa ca = ClusterCa.Read(directory.Admin);
        using RunningCluster cluster = await ConnectAsync(directory, datacenter, _address);
        cluster.CheckClock();
        foreach (NewHost host in hosts) CheckAgainstMembers(host, cluster.Members);
        await CheckAgainstJoinedHostsAsync(cluster, description.Primary.Name, hosts);
        HostDirectory[] existing = HostDirectory.ReadAll(directory.Hosts, context.Error);
        datacenter = datacenter.WithMembers(cluster.Members, existing).WithVoters(hosts);
        var config = new AgentConfigText(description.With(datacenter), datacenter.Name, await cluster.ReadGossipKeyAsync(), DataDirectory)
        {
            UsesNewestApi = cluster.UsesNewestApi,
        };
        int added = hosts.Count(static host => host.IsVoter);
        // Tokens need only the primary datacenter's leader. A datacenter that is still forming must keep its bootstrap settings.
        RaftPeer[] peers = added > 0 ? await cluster.ReadPeersAsync() : [];
        var files = new NewFiles();
        foreach (NewHost host in hosts) directory.AddHostFiles(files, host, config, ca, Days);
        await CreateTokensAndFilesAsync(cluster, config, hosts, files, context.Error);

        context.Out.WriteLine($"Created the files and ACL tokens for datacenter {datacenter.Name}:");
        PrintHosts(directory, hosts, context.Out);
        WarnAboutConflicts(hosts, existing, ca, context.Error);
        var update = new DirectoryUpdate(directory, context);
        update.Save(config.Cluster, existing, config.GossipKey);
        if (added == 0) return;
        update.DeleteBootstrapSettings(existing, datacenter.Name);
        int voters = CountVoters(datacenter, cluster.Members, hosts);
        int limit = LimitMinQuorum(peers, cluster.Members, added);
        await cluster.UpdateMinQuorumAsync(current => Math.Min(Math.Max(current, voters), limit), context.Out);
    }

    /// <summary>
    /// Returns the highest <c>min_quorum</c> at which autopilot removes the failed voters that the new ones replace. The current value may
    /// still count a server that has left.
    /// </summary>
    private static int LimitMinQuorum(RaftPeer[] peers, IEnumerable<ClusterMember> members, int added)
    {
        RaftPeer[] voters = [.. peers.Where(static peer => peer.IsVoter)];
        int failed = voters.Count(voter => !members.Any(member => member.Id == voter.Id && member.IsAlive));
        return failed == 0 ? int.MaxValue : voters.Length + added - Math.Min(failed, added);
    }

    /// <summary>Counts the voters without the failed ones, so that autopilot removes those once their replacements are promoted.</summary>
    private static int CountVoters(DatacenterDescription datacenter, IEnumerable<ClusterMember> members, NewHost[] hosts)
    {
        IEnumerable<IPAddress> failed = members.Where(static member => member is { IsServer: true, Status: "failed" })
            .Select(static member => IPAddress.Parse(member.Address)).Except(hosts.Select(static host => host.Address));
        return datacenter.Addresses.Except(failed).Count();
    }

    /// <summary>A joined host would keep its permissions on the new host's node.</summary>
    private static async Task CheckAgainstJoinedHostsAsync(RunningCluster cluster, string primary, NewHost[] hosts)
    {
        // A datacenter that is still forming cannot list its tokens, which matters only if join tokens are in use.
        using ConsulClient client = RunningCluster.CreateClient(cluster.Settings with { Datacenter = primary });
        if (!await cluster.HasLeaderAsync() && !await HostTokenClient.HasPolicyAsync(client, JoinTokenRules.PolicyName)) return;
        string[] joined = await cluster.ListJoinedHostsAsync();
        if (Array.Find(joined, name => hosts.Any(host => host.Name.Equals(name, StringComparison.OrdinalIgnoreCase))) is { } taken)
            throw new CommandException($"{taken} has joined with a join token. Choose another name, or use \"consul-fast init remove\".");
    }

    /// <summary>A member that has failed or left may be replaced by a host with its name or address.</summary>
    private static void CheckAgainstMembers(NewHost host, IEnumerable<ClusterMember> members)
    {
        foreach (ClusterMember member in members.Where(static member => member.IsAlive))
        {
            if (!IPAddress.TryParse(member.Address, out IPAddress? address)) continue;
            if (host.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase) || host.Address.Equals(address))
            {
                throw new CommandException($"{host.Name} ({host.Address}) conflicts with the running member {member.Name} ({address}). "
                    + "Each host needs its own name and address.");
            }

            if (member.IsServer) host.CheckRouteTo(member.Name, address);
        }
    }
}
