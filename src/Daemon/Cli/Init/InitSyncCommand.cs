using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary><c>consul-fast init sync</c>: updates a cluster's directory from the running cluster.</summary>
internal sealed class InitSyncCommand : ClusterDirectoryCommand
{
    private readonly Flag<string> _address;
    private readonly Flag<string> _datacenter;
    private readonly Flag<bool> _audit;
    private readonly Flag<bool> _restored;

    public InitSyncCommand()
    {
        (_address, _datacenter) = (AddAddressFlag(), AddDatacenterFlag());
        _audit = Flags.Bool("audit", "Enables the audit log for all hosts of all datacenters; -audit=false disables it.");
        _restored = Flags.Bool("restored", "After a restore or rebuild from a snapshot: creates the hosts' missing tokens, deletes the "
            + "tokens of removed hosts, repeats init rotate-token, and sets min_quorum to the number of servers.");
    }

    public override string Name => "init sync";

    public override string Synopsis => "Updates the cluster's files from the running cluster";

    protected override string Usage => """
        Usage: consul-fast init sync [options]

          Writes a datacenter's current servers and the current gossip key into
          DIR/admin, DIR/hosts and DIR/server.token, and deletes the settings and secrets
          that let its servers form a new cluster. The datacenter must have a leader. The
          command lists the files that have changed; it copies nothing to the hosts.

              $ consul-fast init sync
              $ consul-fast init sync -restored
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) throw new CommandException($"Too many arguments (expected 0, got {arguments.Length})");
        ClusterDescription description = directory.ReadCluster();
        DatacenterDescription datacenter = description.Get(_datacenter.Value);
        if (_restored.Value) await RestoreManagementTokenAsync(directory, datacenter, description.Primary.Name, context.Out);
        using RunningCluster cluster = await ConnectAsync(directory, datacenter, _address);
        // A datacenter that has no leader yet must keep its bootstrap settings.
        await cluster.ReadPeersAsync();
        HostDirectory[] hosts = HostDirectory.ReadAll(directory.Hosts, context.Error);
        datacenter = datacenter.WithMembers(cluster.Members, hosts);
        description = description.With(datacenter) with { HasAudit = _audit.IsSet ? _audit.Value : description.HasAudit };
        if (_restored.Value)
        {
            using var tokens = new HostTokenClient(cluster.Settings, description.Primary.Name);
            await RestoreTokensAsync(tokens, hosts, HostDirectory.ReadAll(directory.Removed, context.Error), context.Out);
            await cluster.UpdateMinQuorumAsync(_ => datacenter.Addresses.Count(), context.Out);
        }

        var update = new DirectoryUpdate(directory, context);
        string gossipKey = await cluster.ReadGossipKeyAsync();
        update.Save(description, hosts, gossipKey);
        if (description.HasServerToken && datacenter.Name == description.Primary.Name)
            new ServerTokenFile(directory, context.Out).Sync(datacenter, gossipKey);
        update.DeleteBootstrapSettings(hosts, datacenter.Name);
        if (_audit.IsSet) update.SetAudit(hosts, _audit.Value);
        foreach (HostDirectory host in hosts.Where(host => host.Datacenter == datacenter.Name && host.Role != HostRole.Client))
        {
            if (cluster.Members.Any(member => member.Name == host.Name && !member.HasLeft)) continue;
            context.Error.WriteLine($"Warning: {host.Name} is not a member. Start it, or run \"consul-fast init remove {host.Name}\".");
        }

        context.Out.WriteLine($"The files of datacenter {datacenter.Name} are up to date.");
    }

    private async Task RestoreManagementTokenAsync(
        ClusterDirectory directory, DatacenterDescription datacenter, string primary, TextWriter output)
    {
        if (!File.Exists(directory.RetiredTokensFile)) return;
        // If no server responds, the connection that follows reports why.
        if (await RunningCluster.FindRespondingAsync(directory, GetAddresses(datacenter, _address)) is not [string address, ..]) return;
        ClientSettings settings = directory.CreateClientSettings(address, datacenter.Name) with { Datacenter = primary };
        if (await new ManagementToken(directory, settings).RestoreAsync())
        {
            output.WriteLine("Created the current management token, and revoked the one in the snapshot.");
            output.WriteLine("If you have also replaced other tokens or run \"consul-fast connect ca rotate\" since, repeat that.");
        }
    }

    /// <summary>Repeats the additions and removals of hosts that the restored snapshot does not contain.</summary>
    private static async Task RestoreTokensAsync(HostTokenClient tokens, HostDirectory[] hosts, HostDirectory[] removed, TextWriter output)
    {
        HashSet<string> inUse = [.. hosts.SelectMany(static host => host.Tokens).Select(static token => token.Secret)];
        foreach (HostToken token in removed.SelectMany(static host => host.Tokens).Where(token => !inUse.Contains(token.Secret)))
        {
            if (await tokens.FindAsync(token) is not { } accessor) continue;
            await tokens.DeleteAsync(accessor);
            output.WriteLine($"Deleted \"{token.Description}\".");
        }

        foreach (HostDirectory host in hosts)
        {
            foreach (HostToken token in host.Tokens)
            {
                if (await tokens.FindAsync(token) is not null) continue;
                await tokens.CreateAsync(token, host.Datacenter);
                output.WriteLine($"Created \"{token.Description}\".");
            }
        }
    }
}
