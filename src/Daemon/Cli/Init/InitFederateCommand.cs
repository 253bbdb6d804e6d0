using System.Net;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init federate</c>: creates the files and tokens of a secondary datacenter.</summary>
internal sealed class InitFederateCommand : HostFilesCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _datacenter;

    public InitFederateCommand()
        : base(AllRoles) =>
        (_address, _datacenter) = (AddAddressFlag(), Flags.String("datacenter", "The `name` of the new datacenter. Required."));

    public override string Name => "init federate";

    public override string Synopsis => "Creates the files and tokens for a secondary datacenter";

    protected override string Usage => """
        Usage: consul-fast init federate [options] -datacenter=NAME -server NAME=IP...

          Writes a configuration directory for each host of a new datacenter. It shares
          the CA and the gossip key of the cluster in DIR, and replicates the primary
          datacenter's ACLs and config entries. The primary datacenter must be running.
          Host names must be unique across all datacenters.

              $ consul-fast init federate -datacenter=dc2 -server w1=10.1.0.1 \
                  -server w2=10.1.0.2 -server w3=10.1.0.3
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        NewHost[] hosts = ParseHosts(arguments);
        if (!_datacenter.IsSet) throw new CommandException("Name the new datacenter with -datacenter.");
        DatacenterDescription datacenter = DescribeNewDatacenter(_datacenter.Value, hosts);
        ClusterDescription description = directory.ReadCluster();
        if (description.Datacenters.Any(each => each.Name == datacenter.Name))
            throw new CommandException($"Datacenter {datacenter.Name} already exists. To add hosts to it, use \"consul-fast init add\".");
        CheckHostsAreNew(directory, hosts);
        using ClusterCa ca = ClusterCa.Read(directory.Admin);
        using RunningCluster primary = await ConnectAsync(directory, description.Primary, _address);
        primary.CheckClock();
        ClusterMember[] servers = [.. (await primary.ReadMembersAsync(wan: true)).Where(static server => !server.HasLeft)];
        CheckAgainstServers(datacenter.Name, hosts, servers);
        HostDirectory[] existing = HostDirectory.ReadAll(directory.Hosts, context.Error);
        description = description.With(description.Primary.WithMembers(primary.Members, existing));
        description = description with { Datacenters = [.. description.Datacenters, datacenter] };
        var config = new AgentConfigText(description, datacenter.Name, await primary.ReadGossipKeyAsync(), DataDirectory)
        {
            UsesNewestApi = primary.UsesNewestApi,
        };
        var files = new NewFiles();
        foreach (NewHost host in hosts) directory.AddHostFiles(files, host, config, ca, Days);
        int level = servers.Select(static server => server.MaxStateLevel).Append(StateFeature.SupportedLevel).Min();
        directory.AddBootstrapFiles(files, hosts, BootstrapText.FormatNew(datacenter.Servers.Count, level));
        await CreateTokensAndFilesAsync(primary, config, hosts, files, context.Error);

        context.Out.WriteLine($"Created the files and ACL tokens for datacenter {datacenter.Name}:");
        PrintHosts(directory, hosts, context.Out);
        WarnAboutVoterCount(hosts, context.Error);
        WarnAboutConflicts(hosts, existing, ca, context.Error);
        new DirectoryUpdate(directory, context).Save(description, existing, config.GossipKey);
    }

    /// <param name="servers">The members of the WAN pool.</param>
    private static void CheckAgainstServers(string datacenter, NewHost[] hosts, ClusterMember[] servers)
    {
        foreach (ClusterMember server in servers)
        {
            if (server.Datacenter == datacenter)
                throw new CommandException($"Datacenter {datacenter} already exists: {server.Name} is in the WAN pool.");
            var address = IPAddress.Parse(server.Address);
            hosts[0].CheckRouteTo(server.Name, address);
            if (server.IsAlive && Array.Find(hosts, host => host.Address.Equals(address)) is { } conflicting)
                throw new CommandException($"{conflicting.Name} has the address of the running server {server.Name}, {address}.");
        }
    }
}
