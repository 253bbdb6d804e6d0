using System.Net;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// Brings the existing files of a cluster's directory up to date, and reports what the operator must copy. The cluster has already been
/// changed by then, so a host's file that cannot be written is only a warning.
/// </summary>
internal sealed class DirectoryUpdate(ClusterDirectory directory, CommandContext context)
{
    private const int ListedHostsMax = 10;

    /// <summary>Saves the description, and writes its join addresses and the gossip key into the hosts' directories.</summary>
    /// <param name="gossipKey">Null to leave the key unchanged.</param>
    /// <exception cref="CommandException">A file in <c>admin</c> cannot be written.</exception>
    public void Save(ClusterDescription cluster, IEnumerable<HostDirectory> hosts, string? gossipKey)
    {
        if (directory.SaveCluster(cluster))
            context.Out.WriteLine($"{directory.EnvironmentFile} now points at {cluster.Primary.Servers[0]}. Load it again.");
        IEnumerable<HostDirectory> described = hosts.Where(host => cluster.Datacenters.Any(each => each.Name == host.Datacenter));
        if (Change(described, host => host.Update(cluster, gossipKey ?? host.GossipKey)) is { } names)
            context.Out.WriteLine($"Updated {HostDirectory.AgentFile} of {names}. Copy it to each host before the agent's next start.");
    }

    /// <summary>Gives a host another address, in its own configuration and in the other hosts' join addresses.</summary>
    /// <exception cref="CommandException">A file cannot be written.</exception>
    public void Move(HostDirectory host, IPAddress address)
    {
        ClusterDescription cluster = directory.ReadCluster();
        try
        {
            host.MoveTo(address);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException(GoErrors.File("update", host.Location, ex));
        }

        if (host.Role != HostRole.Voter) return;
        cluster = cluster.With(cluster.Get(host.Datacenter).WithoutServer(host.Address).WithServers([address]));
        Save(cluster, HostDirectory.ReadAll(directory.Hosts, context.Error), gossipKey: null);
    }

    /// <summary>Ensures that a server reinstalled from its directory only joins. Call only if the datacenter has a leader.</summary>
    public void DeleteBootstrapSettings(IEnumerable<HostDirectory> hosts, string datacenter)
    {
        IEnumerable<HostDirectory> servers = hosts.Where(host => host.Datacenter == datacenter && host.Role != HostRole.Client);
        if (Change(servers, static host => host.DeleteBootstrapSettings()) is { } names)
            context.Out.WriteLine($"Deleted the bootstrap settings of {names}. Delete {HostDirectory.BootstrapFile} on those hosts too.");
    }

    /// <summary>Adds or deletes <c>audit.hcl</c>. An existing file is not overwritten.</summary>
    /// <exception cref="CommandException">A file cannot be created.</exception>
    public void SetAudit(IEnumerable<HostDirectory> hosts, bool isEnabled)
    {
        var files = new NewFiles();
        string? names = Change(hosts, host =>
        {
            string path = Path.Combine(host.Location, HostDirectory.AuditFile);
            if (File.Exists(path) == isEnabled) return false;
            if (isEnabled) files.Add(path, AgentConfigText.FormatAudit(host.DataDirectory));
            else File.Delete(path);
            return true;
        });
        files.Write();
        if (names is null) return;
        context.Out.WriteLine(isEnabled
            ? $"Created {HostDirectory.AuditFile} for {names}. Copy it to each host, and restart the agent."
            : $"Deleted {HostDirectory.AuditFile} of {names}. Delete it on each host, and restart the agent.");
    }

    /// <returns>The names of the hosts that have changed, or null if none has.</returns>
    private string? Change(IEnumerable<HostDirectory> hosts, Func<HostDirectory, bool> change)
    {
        List<string> names = [];
        foreach (HostDirectory host in hosts)
        {
            try
            {
                if (change(host)) names.Add(host.Name);
            }
            catch (Exception ex) when (GoErrors.IsFileError(ex))
            {
                string error = GoErrors.File("update", host.Location, ex);
                context.Error.WriteLine($"Warning: {error}. Fix that, and run \"consul-fast init sync\".");
            }
        }

        string more = names.Count > ListedHostsMax ? $" and {names.Count - ListedHostsMax} more" : "";
        return names.Count == 0 ? null : string.Join(", ", names.Take(ListedHostsMax)) + more;
    }
}
