using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Base class for the commands that write a configuration directory for each host that their flags name.</summary>
internal abstract class HostFilesCommand : ClusterDirectoryCommand
{
    /// <summary>
    /// One command, so that its check prevents every change: Consul would fail on the merged files. It does not wait for the agent, which
    /// reports readiness only after it has joined another.
    /// </summary>
    private const string InstallCommand = """
            sudo sh -ec '
              if ! grep -qs "consul-fast init" /etc/consul.d/agent.hcl && [ "$(systemctl is-enabled consul-fast 2>&1)" != enabled ] &&
                { cat /etc/consul.d/* || true; systemctl cat consul; } 2>&1 | grep -Eq "data_dir|config-dir.*consul[.]d"; then
                echo "Another agent, such as Consul, uses /etc/consul.d. Migrate it, or remove it and its files." >&2; exit 1
              fi
              systemctl cat consul-fast > /dev/null 2>&1 || ./consul-fast systemd install
              cp -r "$1/." /etc/consul.d/
              chown -R "$(systemctl cat consul-fast | sed -n s/^User=//p | tail -1):" /etc/consul.d
              systemctl enable --now --no-block consul-fast
            ' sh
        """;

    private readonly (HostRole Role, Flag<List<string>> Flag)[] _hosts;
    private readonly Flag<string> _dataDirectory;
    private readonly Flag<long> _days;

    /// <param name="roles">The roles that the command accepts, in the order in which it lists the hosts.</param>
    protected HostFilesCommand(params HostRole[] roles)
    {
        _hosts = Array.ConvertAll(roles, role => (role, Flags.Strings(
            NewHost.GetRoleName(role), $"{DescribeRole(role)}, as `NAME=IP`. The agent binds to this address. May be repeated.")));
        _dataDirectory = Flags.String("data-dir", "The data `directory` on each host. A relative path is inside the host's "
            + $"configuration directory. Defaults to {AgentConfigText.PackageDataDirectory}, or to data for loopback addresses.");
        _days = Flags.Int("days", "The number of days until the hosts' certificates expire.", 365);
    }

    protected static HostRole[] AllRoles => [HostRole.Voter, HostRole.ReadReplica, HostRole.Client];

    protected string DataDirectory => _dataDirectory.Value;

    protected long Days => _days.Value;

    /// <param name="extraArguments">The positional arguments that the command has no use for.</param>
    /// <exception cref="CommandException">The flags are invalid.</exception>
    protected NewHost[] ParseHosts(string[] extraArguments)
    {
        if (extraArguments is [string extra, ..])
            throw new CommandException($"Unexpected argument {GoText.Quote(extra)}. Put a flag such as -server before each host.");
        NewHost[] hosts = NewHost.ParseAll(_hosts.SelectMany(static each => each.Flag.Value.Select(text => (each.Role, text))));
        if (DataDirectory.Contains("${", StringComparison.Ordinal) || DataDirectory.Any(char.IsControl))
            throw new CommandException("-data-dir must not contain \"${\" or control characters.");
        if (Path.IsPathRooted(DataDirectory) && hosts is [{ IsLoopback: true }, _, ..])
            throw new CommandException("Agents on one machine cannot share a data directory. Give -data-dir a relative path, or omit it.");
        return hosts;
    }

    /// <exception cref="CommandException">The name is invalid, or no host is a voter.</exception>
    protected DatacenterDescription DescribeNewDatacenter(string name, NewHost[] hosts)
    {
        CheckHasVoter(hosts);
        return DescribeDatacenterAt(name, urls: []).WithVoters(hosts);
    }

    /// <exception cref="CommandException">The name is invalid.</exception>
    protected static DatacenterDescription DescribeDatacenterAt(string name, string[] urls) =>
        NewHost.IsValidName(name) ? new DatacenterDescription(name, urls, SchedulesSnapshots: true)
            : throw new CommandException($"-datacenter {GoText.Quote(name)}: the name {NewHost.NameRule}.");

    /// <exception cref="CommandException">No host is a voter.</exception>
    protected void CheckHasVoter(NewHost[] hosts)
    {
        if (hosts.Any(static host => host.IsVoter)) return;
        throw new CommandException(
            $"A datacenter needs at least one -server NAME=IP; three are recommended. See \"consul-fast {Name} -h\".");
    }

    /// <exception cref="CommandException">A host already has a directory.</exception>
    protected static void CheckHostsAreNew(ClusterDirectory directory, IEnumerable<NewHost> hosts)
    {
        if (hosts.Select(host => directory.GetHostDirectory(host.Name)).FirstOrDefault(Path.Exists) is not { } path) return;
        throw new CommandException(
            $"{path} already exists and is never overwritten. Choose another name, or remove that host with \"consul-fast init remove\".");
    }

    /// <summary>Creates the hosts' tokens and then their files, so that an interruption never leaves a directory without tokens.</summary>
    /// <exception cref="CommandException">A token or a file cannot be created. Nothing remains.</exception>
    protected static async Task CreateTokensAndFilesAsync(
        RunningCluster cluster, AgentConfigText config, NewHost[] hosts, NewFiles files, TextWriter errors)
    {
        string primary = config.Cluster.Primary.Name;
        using var tokens = new HostTokenClient(cluster.Settings, primary);
        try
        {
            foreach (HostToken token in hosts.SelectMany(host => host.GetTokens(isInSecondary: config.Datacenter != primary)))
                await tokens.CreateAsync(token, config.Datacenter);
            files.Write();
        }
        catch (CommandException)
        {
            await tokens.DeleteCreatedAsync(errors);
            throw;
        }
    }

    /// <summary>Prints the hosts, and the commands that start their agents.</summary>
    protected static void PrintHosts(ClusterDirectory directory, NewHost[] hosts, TextWriter output)
    {
        List<string[]> rows = [["Host", "Role", "Address", "Directory"]];
        rows.AddRange(hosts.Select(host =>
            (string[])[host.Name, NewHost.GetRoleName(host.Role), host.Address.ToString(), directory.GetHostDirectory(host.Name)]));
        output.WriteLine();
        output.WriteLine(TextTable.Columns(rows));
        output.WriteLine();
        if (hosts[0].IsLoopback)
        {
            output.WriteLine("Start each agent, for example in a terminal of its own:");
            foreach (NewHost host in hosts)
                output.WriteLine(ShellText.Command($"    consul-fast agent -config-dir={directory.GetHostDirectory(host.Name)}"));
        }
        else
        {
            output.WriteLine("Copy each directory to its host, and also this binary unless the host has the Debian package.");
            output.WriteLine("There, install them and start the agent. The last word is the directory:");
            output.WriteLine($"{InstallCommand} {ShellText.Quote(hosts[0].Name)}");
        }

        output.WriteLine();
    }

    protected static void WarnAboutVoterCount(NewHost[] hosts, TextWriter errors)
    {
        int voters = hosts.Count(static host => host.IsVoter);
        if (voters < 3) errors.WriteLine("Warning: with fewer than three servers, the cluster stops when one server fails.");
        else if (voters % 2 == 0) errors.WriteLine($"Warning: {voters} servers tolerate no more failures than {voters - 1}.");
    }

    /// <summary>Warns about the hosts' conflicts with the existing directories and with the CA's lifetime.</summary>
    protected void WarnAboutConflicts(NewHost[] hosts, IReadOnlyList<HostDirectory> existing, ClusterCa ca, TextWriter errors)
    {
        foreach (NewHost host in hosts)
        {
            foreach (HostDirectory other in existing.Where(other => other.Name != host.Name && other.Address.Equals(host.Address)))
                errors.WriteLine($"Warning: {other.Name} also has the address {host.Address}. Only one of them can run.");
        }

        if (ca.NotAfter < DateTime.UtcNow.AddDays(Days))
            errors.WriteLine($"Warning: the CA expires before the new certificates, at {ca.NotAfter:u}.");
    }

    private static string DescribeRole(HostRole role) => role switch
    {
        HostRole.Voter => "A server",
        HostRole.ReadReplica => "A server that never votes",
        _ => "A client agent",
    };
}
