using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Base class for <c>init</c> and <c>init add</c>, which write one configuration directory per host.</summary>
internal abstract class HostFilesCommand : FlagCommand
{
    private readonly Flag<List<string>> _servers;
    private readonly Flag<List<string>> _clients;
    private readonly Flag<string> _directory;
    private readonly Flag<string> _dataDirectory;
    private readonly Flag<long> _days;

    protected HostFilesCommand()
    {
        _servers = Flags.Strings("server", "A server, as `NAME=IP`. The agent binds to this address. May be repeated.");
        _clients = Flags.Strings("client", "A client agent, as `NAME=IP`. The agent binds to this address. May be repeated.");
        _directory = Flags.String("dir", "The `directory` that holds the cluster's files.", "cluster");
        _dataDirectory = Flags.String("data-dir", "The data `directory` on each host. A relative path is inside the host's "
            + $"configuration directory. Defaults to {AgentConfigText.PackageDataDirectory}, or to data for loopback addresses.");
        _days = Flags.Int("days", "The number of days until the hosts' certificates expire.", 365);
    }

    protected string DataDirectory => _dataDirectory.Value;

    protected long Days => _days.Value;

    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        try
        {
            if (arguments.Length > 0)
                throw new CommandException($"Unexpected argument {GoText.Quote(arguments[0])}. Put -server or -client before each host.");
            NewHost[] hosts = NewHost.ParseAll(_servers.Value, _clients.Value);
            CheckDirectories(hosts);
            await CreateAsync(new ClusterDirectory(_directory.Value), hosts, context);
            return ExitCode.Success;
        }
        catch (Exception ex) when (ex is CommandException or CertificateException)
        {
            return context.Fail(ex.Message);
        }
    }

    /// <exception cref="CommandException">The command failed and has written nothing.</exception>
    protected abstract Task CreateAsync(ClusterDirectory directory, NewHost[] hosts, CommandContext context);

    /// <exception cref="CommandException">A host already has a directory.</exception>
    protected static void CheckHostsAreNew(ClusterDirectory directory, NewHost[] hosts)
    {
        if (hosts.Select(directory.GetHostDirectory).FirstOrDefault(Path.Exists) is { } path)
            throw new CommandException($"{path} already exists and is never overwritten. Choose another name, or move it away.");
    }

    /// <summary>Prints the hosts, and the commands that start their agents.</summary>
    protected static void PrintHosts(ClusterDirectory directory, NewHost[] hosts, TextWriter output)
    {
        List<string[]> rows = [["Host", "Role", "Address", "Directory"]];
        rows.AddRange(hosts.Select(host => (string[])[host.Name, host.Role, host.Address.ToString(), directory.GetHostDirectory(host)]));
        output.WriteLine();
        output.WriteLine(TextTable.Columns(rows));
        output.WriteLine();
        if (hosts[0].IsLoopback)
        {
            output.WriteLine("Start each agent, for example in a terminal of its own:");
            foreach (NewHost host in hosts)
                output.WriteLine(ShellText.Command($"    consul-fast agent -config-dir={directory.GetHostDirectory(host)}"));
            return;
        }

        output.WriteLine("Copy each directory to its host. There, install it and start the agent:");
        output.WriteLine(ShellText.Command($"    sudo cp -r {hosts[0].Name}/. /etc/consul.d/"));
        output.WriteLine("    sudo chown -R consul-fast: /etc/consul.d");
        // The agent reports readiness only after it has joined another agent, so systemctl would wait on the first host.
        output.WriteLine("    sudo systemctl enable --now --no-block consul-fast");
    }

    private void CheckDirectories(NewHost[] hosts)
    {
        if (_directory.Value.Length == 0) throw new CommandException("-dir must not be empty.");
        if (DataDirectory.Contains("${", StringComparison.Ordinal) || DataDirectory.Any(char.IsControl))
            throw new CommandException("-data-dir must not contain \"${\" or control characters.");
        if (Path.IsPathRooted(DataDirectory) && hosts is [{ IsLoopback: true }, _, ..])
            throw new CommandException("Agents on one machine cannot share a data directory. Give -data-dir a relative path, or omit it.");
    }
}
