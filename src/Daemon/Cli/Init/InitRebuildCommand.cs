using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// <c>consul-fast init rebuild</c>: prepares the servers of a lost datacenter to start from a snapshot. The rebuilt cluster never has an
/// empty state, so its servers need no management token in their configuration.
/// </summary>
internal sealed class InitRebuildCommand : HostFilesCommand
{
    private readonly Flag<string> _datacenter;
    private readonly Flag<string> _gossipKey;

    public InitRebuildCommand()
        : base(HostRole.Voter)
    {
        _datacenter = AddDatacenterFlag();
        _gossipKey = Flags.String("gossip-key", "The current gossip `key`, if it was rotated after DIR was last updated. It is the first "
            + "key in serf/local.keyring in the data directory of a surviving agent.");
    }

    public override string Name => "init rebuild";

    public override string Synopsis => "Creates the files to rebuild a lost datacenter from a snapshot";

    protected override string Usage => """
        Usage: consul-fast init rebuild [options] -server NAME=IP... SNAPSHOT

          Prepares the servers of a datacenter that has lost all its data. Name every
          server that it is to have: existing ones keep their settings and tokens, at any
          address, and the others get new directories. Each gets a new certificate and a
          copy of the snapshot. Servers that are not named move to DIR/removed, and the
          remaining hosts get the new join addresses. No server may be running.

          Start the servers with empty data directories, and then run
          "consul-fast init sync -restored".

              $ consul-fast init rebuild -server s4=10.0.1.1 -server s5=10.0.1.2 \
                  -server s6=10.0.1.3 backup.snap
        """;

    protected override async Task ExecuteAsync(ClusterDirectory directory, string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) throw new CommandException("Missing SNAPSHOT argument");
        NewHost[] servers = ParseHosts(arguments[..^1]);
        CheckHasVoter(servers);
        ClusterDescription description = directory.ReadCluster();
        DatacenterDescription lost = description.Get(_datacenter.Value);
        HostDirectory[] existing = HostDirectory.ReadAll(directory.Hosts, context.Error);
        HostDirectory[] local = [.. existing.Where(host => host.Datacenter == lost.Name)];
        HostDirectory[] voters = [.. local.Where(static host => host.Role == HostRole.Voter)];
        CheckHostsAreNew(directory, servers.Where(server => voters.All(voter => voter.Name != server.Name)));
        description = description.With((lost with { Servers = [] }).WithVoters(servers));
        var config = new AgentConfigText(description, lost.Name, ChooseGossipKey(existing), DataDirectory)
        {
            UsesNewestApi = voters.All(static voter => voter.ApiVersion == ApiVersion.V121.Name),
        };
        using ClusterCa ca = ClusterCa.Read(directory.Admin);
        (FileStream file, SnapshotOrigin origin) =
            await OpenSnapshotAsync(arguments[^1], lost.Name, ListSecrets(directory, existing), context.Cancellation);
        await using FileStream snapshot = file;
        await CheckIsDownAsync(directory, lost, local, servers);
        NewFiles files = CreateFiles(directory, config, servers, voters, ca, snapshot);
        directory.AddBootstrapFiles(files, servers, BootstrapText.FormatRebuild(servers.Length, origin.HasPeerings));
        files.Write();

        context.Out.WriteLine($"Created the files to rebuild datacenter {lost.Name}. The servers need empty data directories:");
        PrintHosts(directory, servers, context.Out);
        foreach (HostDirectory voter in voters.Where(voter => servers.All(server => server.Name != voter.Name)))
            context.Out.WriteLine($"Moved the directory of {voter.Name} to {directory.Retire(voter.Location)}.");
        existing = HostDirectory.ReadAll(directory.Hosts, TextWriter.Null);
        new DirectoryUpdate(directory, context).Save(description, existing, config.GossipKey);
        string datacenterFlag = _datacenter.IsSet ? $" -datacenter={lost.Name}" : "";
        context.Out.WriteLine($"Once there is a leader, run \"consul-fast init sync -restored{datacenterFlag}\" and restart the clients.");
        context.Out.WriteLine("The lost servers must never start with their old data again.");
        WarnAboutVoterCount(servers, context.Error);
        WarnAboutConflicts(servers, existing, ca, context.Error);
    }

    private static string[] ListSecrets(ClusterDirectory directory, HostDirectory[] hosts) =>
    [
        directory.ReadToken(), .. directory.ReadRetiredTokens(),
        .. hosts.Concat(HostDirectory.ReadAll(directory.Removed, TextWriter.Null))
            .SelectMany(static host => host.Tokens).Select(static token => token.Secret),
    ];

    /// <summary>Opens the snapshot, and verifies its checksums and its <see cref="SnapshotOrigin"/>.</summary>
    private static async Task<(FileStream File, SnapshotOrigin Origin)> OpenSnapshotAsync(
        string path, string datacenter, string[] secrets, CancellationToken cancellation)
    {
        try
        {
            await using FileStream archive = File.OpenRead(path);
            using ReadSnapshot snapshot = await SnapshotArchive.ReadAsync(archive, PlatformFiles.GetTemporaryDirectory(path), cancellation);
            var origin = new SnapshotOrigin(snapshot.State);
            origin.Check(datacenter, secrets);
            return (File.OpenRead(path), origin);
        }
        catch (Exception ex) when (ex is InvalidDataException or SnapshotFileException)
        {
            throw new CommandException($"Error verifying snapshot: {ex.Message}");
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException($"Error opening snapshot file: {GoErrors.File("open", path, ex)}");
        }
    }

    /// <summary>A running server has newer data than the snapshot, or could end up beside the new cluster.</summary>
    private static async Task CheckIsDownAsync(
        ClusterDirectory directory, DatacenterDescription lost, HostDirectory[] hosts, NewHost[] servers)
    {
        DatacenterDescription all = lost.WithVoters(servers)
            .WithServers(hosts.Where(static host => host.Role != HostRole.Client).Select(static host => host.Address));
        if (await RunningCluster.FindRespondingAsync(directory, all.Servers) is not { Length: > 0 } running) return;
        throw new CommandException($"An agent is running at {string.Join(", ", running)}. If it has the data of {lost.Name}, use "
            + "\"consul-fast operator raft recover\" instead, which loses fewer writes. Otherwise stop it. Nothing was written.");
    }

    private string ChooseGossipKey(HostDirectory[] hosts)
    {
        if (_gossipKey.IsSet)
        {
            return JsonBase64.TryDecode(_gossipKey.Value.Trim(), out byte[] key, out _) && key.Length is 16 or 24 or 32
                ? Convert.ToBase64String(key) : throw new CommandException("-gossip-key must be 16, 24 or 32 bytes in Base64.");
        }

        return hosts.Select(static host => host.GossipKey).Where(static key => key.Length > 0).Distinct().ToArray() is [string only]
            ? only : throw new CommandException("The hosts have no common gossip key. Pass the current one as -gossip-key.");
    }

    private NewFiles CreateFiles(
        ClusterDirectory directory, AgentConfigText config, NewHost[] servers, HostDirectory[] voters, ClusterCa ca, Stream snapshot)
    {
        var files = new NewFiles(replacesExisting: true);
        foreach (NewHost server in servers)
        {
            string location = directory.GetHostDirectory(server.Name);
            if (Array.Find(voters, voter => voter.Name == server.Name) is { } retained)
            {
                files.Add(Path.Combine(location, HostDirectory.AgentFile), retained.FormatAgentAt(server.Address));
                // The host has renewed its own certificate, so the one in the directory may have expired.
                ca.AddHostFiles(files, location, new HostIdentity(server.Name, config.Datacenter, server.Address, IsServer: true), Days);
            }
            else
            {
                directory.AddHostFiles(files, server, config, ca, Days);
            }

            files.AddCopy(Path.Combine(location, HostDirectory.SnapshotFile), snapshot);
        }

        return files;
    }
}
