using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// <c>consul-fast init remove</c>: removes a host or a secondary datacenter. Each step can be repeated, and the directory moves last, so an
/// interrupted command can be run again.
/// </summary>
internal sealed class InitRemoveCommand : ClusterDirectoryCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _datacenter;
    private readonly Flag<bool> _force;
    private readonly Flag<bool> _all;

    public InitRemoveCommand()
    {
        _address = AddAddressFlag();
        _datacenter = Flags.String("datacenter", "The `name` of the datacenter. Defaults to the one in the host's directory.");
        _force = Flags.Bool("force", "Removes a healthy server even if the remaining ones then tolerate no failure.");
        _all = Flags.Bool("all", "Removes the secondary datacenter that -datacenter names, with all its hosts. Stop its servers first.");
    }

    public override string Name => "init remove";

    public override string Synopsis => "Removes a host from the cluster and revokes its tokens";

    protected override string Usage => """
        Usage: consul-fast init remove [options] NAME

          Removes a running or dead host from a cluster that was created with
          "consul-fast init". A running agent leaves the cluster and stops. The command
          takes the host out of Raft and gossip, deletes its tokens, lowers autopilot's
          min_quorum, and moves its directory to DIR/removed. It never removes a server
          that the quorum depends on. It names the credentials that it cannot revoke.
          A host with a join token must be stopped first.

              $ consul-fast init remove s3
              $ consul-fast init remove -datacenter=dc2 -all
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        if (_all.Value ? arguments.Length > 0 || !_datacenter.IsSet : arguments.Length != 1)
            throw new CommandException("Name one host to remove, or pass -datacenter=NAME -all.");
        if (arguments is [string invalid] && JoinTokenRules.CheckNodeName(invalid) is not null)
            throw new CommandException($"{GoText.Quote(invalid)}: the name must be a valid host name.");
        ClusterDescription description = directory.ReadCluster();
        HostDirectory[] hosts = HostDirectory.ReadAll(directory.Hosts, context.Error);
        await (_all.Value
            ? RemoveDatacenterAsync(directory, description, hosts, context)
            : RemoveHostAsync(directory, description, hosts, arguments[0], context));
    }

    private async Task RemoveHostAsync(
        ClusterDirectory directory, ClusterDescription description, HostDirectory[] hosts, string name, CommandContext context)
    {
        HostDirectory? host = Array.Find(hosts, each => each.Name == name);
        DatacenterDescription datacenter = description.Get(_datacenter.IsSet ? _datacenter.Value : host?.Datacenter ?? "");
        if (host is not null && host.Datacenter != datacenter.Name)
            throw new CommandException($"{name} belongs to datacenter {host.Datacenter}, not {datacenter.Name}.");
        // The host may be compromised, so it must not receive the management token while another server can.
        DatacenterDescription others = host is null ? datacenter : datacenter.WithoutServer(host.Address);
        using RunningCluster cluster = await ConnectAsync(directory, others.Servers.Count > 0 ? others : datacenter, _address);
        ClusterMember? member = cluster.Members.FirstOrDefault(each => each.Name == name);
        string location = host?.Location ?? directory.GetHostDirectory(name);
        bool hasJoined = host is null && (await cluster.ListJoinedHostsAsync()).Contains(name);
        if (member is null && !hasJoined && !Directory.Exists(location))
            throw new CommandException($"{name} is not a member of datacenter {datacenter.Name}, and {location} does not exist.");
        await new HostDeparture(cluster, name, host, context).RunAsync(_force.Value);

        HostDirectory[] remaining = [.. hosts.Where(each => each != host)];
        datacenter = datacenter.WithMembers([.. cluster.Members.Where(each => each.Name != name)], remaining);
        bool wasVoter = host?.Role == HostRole.Voter || member is { IsServer: true, IsReadReplica: false };
        if (wasVoter) await cluster.UpdateMinQuorumAsync(current => Math.Min(current, datacenter.Addresses.Count()), context.Out);
        var revocation = new HostRevocation(cluster.Settings, [.. new[] { description.Primary.Name, datacenter.Name }.Distinct()]);
        int deleted = await revocation.DeleteTokensAsync(name, datacenter.Name, host);
        context.Out.WriteLine($"Deleted {deleted} {(deleted == 1 ? "token" : "tokens")} of {name}.");
        await revocation.NameSharedTokensAsync(name, datacenter.Name, context.Out);
        var update = new DirectoryUpdate(directory, context);
        update.Save(description.With(datacenter), remaining, gossipKey: null);
        if (wasVoter) update.DeleteBootstrapSettings(remaining, datacenter.Name);
        if (Directory.Exists(location)) context.Out.WriteLine($"Moved its directory to {directory.Retire(location)}.");
        context.Out.WriteLine($"Removed {name}. On that host, disable the service, and delete its configuration and data.");
        if (hasJoined) context.Out.WriteLine("It can join again while its join token is valid.");
        HostRevocation.PrintAdvice(wasServer: host is { Role: not HostRole.Client } || member is { IsServer: true }, context.Out);
    }

    private async Task RemoveDatacenterAsync(
        ClusterDirectory directory, ClusterDescription description, HostDirectory[] hosts, CommandContext context)
    {
        string name = description.Get(_datacenter.Value).Name;
        if (name == description.Primary.Name) throw new CommandException($"{name} is the primary datacenter, which cannot be removed.");
        using RunningCluster primary = await ConnectAsync(directory, description.Primary, _address);
        ClusterMember[] servers = [.. (await primary.ReadMembersAsync(wan: true)).Where(server => server.Datacenter == name)];
        if (Array.Find(servers, static server => server.IsAlive) is { } alive)
            throw new CommandException($"{alive.Name} is alive in the WAN pool. Stop all servers of {name}, wait a minute, and retry.");
        foreach (ClusterMember server in servers) await primary.PruneAsync(server.Name, wan: true);
        var revocation = new HostRevocation(primary.Settings, [description.Primary.Name]);
        foreach (HostDirectory host in hosts.Where(host => host.Datacenter == name))
        {
            int deleted = await revocation.DeleteTokensAsync(host.Name, name, host);
            context.Out.WriteLine($"Deleted {deleted} tokens of {host.Name}; moved its directory to {directory.Retire(host.Location)}.");
        }

        description = description with { Datacenters = [.. description.Datacenters.Where(each => each.Name != name)] };
        new DirectoryUpdate(directory, context).Save(description, hosts, gossipKey: null);
        context.Out.WriteLine($"Removed datacenter {name}.");
        HostRevocation.PrintAdvice(wasServer: true, context.Out);
    }
}
