using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary><c>consul-fast migrate check</c>: inspects a host's Consul files, and copies its identity to a new data directory.</summary>
internal sealed class MigrateCheckCommand : FlagCommand
{
    private const string DefaultConfigDirectory = "/etc/consul.d";

    private readonly Flag<List<string>> _configDirectories;
    private readonly Flag<List<string>> _configFiles;
    private readonly Flag<List<string>> _hcl;
    private readonly Flag<string> _dataDirectory;
    private readonly Flag<string> _snapshot;
    private readonly Flag<string> _copyTo;

    public MigrateCheckCommand()
    {
        _configDirectories = Flags.Strings(
            "config-dir", $"Consul's configuration `directory`. May be repeated. Defaults to {DefaultConfigDirectory}.");
        _configFiles = Flags.Strings("config-file", "A configuration `file` of Consul, read after the directories. May be repeated.");
        _hcl = Flags.Strings("hcl", "A `setting` that Consul gets from its command line, such as server=true. May be repeated.");
        _dataDirectory = Flags.String("data-dir", "Consul's data `directory`. Defaults to data_dir in the configuration.");
        _snapshot = Flags.String("snapshot", "A snapshot `file` of the cluster, in which to look for features that will stop working. "
            + "Defaults to a server's Raft data.");
        _copyTo = Flags.String("copy-to", "A new data `directory` that receives the node ID, the persisted tokens, the gossip "
            + "keyrings, and the services and checks registered through the API. Stop Consul first.");
    }

    public override string Name => "migrate check";

    public override string Synopsis => "Checks that this host can move from Consul, and copies its identity";

    protected override string Usage => """
        Usage: consul-fast migrate check [options]

          Reads the configuration and the data directory of the Consul agent on this
          host, and reports what would keep Consul.Fast from taking its place. It
          contacts no agent, never changes Consul's files, and never overwrites a file.

              $ consul-fast migrate check

          On a stopped server, it rehearses the import of Consul's Raft data, with which
          the server keeps its data directory, as a client agent does. To move a server
          to a new directory instead, run this after "mv /opt/consul /opt/consul.old":

              $ consul-fast migrate check -data-dir=/opt/consul.old \
                  -copy-to=/opt/consul

          Exits with 0 if the host is ready, 2 if it has problems, and 1 on an error.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        try
        {
            return await CheckAsync(arguments, context);
        }
        catch (CommandException ex)
        {
            return context.Fail(ex.Message);
        }
    }

    private async Task<int> CheckAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0)
            return context.Fail($"Unexpected argument {GoText.Quote(arguments[0])}. Name directories with -config-dir and -data-dir.");
        if (_copyTo is { IsSet: true, Value: "" }) return context.Fail("-copy-to must not be empty.");
        if (_snapshot is { IsSet: true, Value: "" }) return context.Fail("-snapshot must not be empty.");
        ConfigInput? input = FindConfig();
        var environment = ConfigEnvironment.ForHost(context.GetVariables(ImageVariables.Prefix));
        // The defaults depend on the route, and the route on the data directory, which the configuration names.
        AgentConfig? config = input is null ? null : new HostInspection().InspectConfig(input, environment);
        string directory = _dataDirectory.Value.Length > 0 ? _dataDirectory.Value : config?.Node.DataDir ?? "";
        ConsulData? data = directory.Length > 0 ? ConsulData.Read(directory) : null;
        ImportRehearsal? import = data is not null && !_copyTo.IsSet && !_snapshot.IsSet && DataLayout.HasConsulData(directory)
            ? ImportRehearsal.Run(directory, config, context.Cancellation) : null;
        var inspection = new HostInspection(import);
        bool mayImport = import is { Outcome: not ImportOutcome.Skipped };
        if (input is not null) config = inspection.InspectConfig(input with { MayImport = mayImport }, environment);
        if (data is not null)
        {
            inspection.InspectData(data, config);
            ClusterInspection state = _snapshot.IsSet || (inspection.HasRaftData && import?.Outcome != ImportOutcome.Fails)
                ? await ClusterInspection.ReadAsync(_snapshot.IsSet ? _snapshot.Value : directory, !_snapshot.IsSet, context.Cancellation)
                : import?.State ?? ClusterInspection.None;
            inspection.InspectState(state, data, config);
        }

        context.Out.WriteLine(TextTable.Columns(inspection.Rows));
        context.Out.WriteLine();
        if (data is null || inspection.Problems > 0)
        {
            context.Out.WriteLine($"Not ready: fix the problems above.{(_copyTo.IsSet ? " Nothing was copied." : "")}");
            return ExitCode.Findings;
        }

        if (_copyTo.IsSet) Copy(data, context.Out);
        else if (import?.Outcome == ImportOutcome.InUse) PrintImportSteps(context.Out);
        else if (inspection.HasRaftData) PrintServerSteps(directory, inspection.NeedsSnapshot, context.Out);
        else context.Out.WriteLine("Ready. With Consul stopped, start consul-fast as the same user with the same files.");
        return ExitCode.Success;
    }

    /// <summary>Returns the configuration sources, or null if only a data directory is to be inspected.</summary>
    private ConfigInput? FindConfig()
    {
        List<string> paths = [.. _configDirectories.Value, .. _configFiles.Value];
        if (paths.Contains("")) throw new CommandException("-config-dir and -config-file must not be empty.");
        if (paths.Count == 0 && Directory.Exists(DefaultConfigDirectory)) paths.Add(DefaultConfigDirectory);
        bool hasDataDirectory = _dataDirectory.Value.Length > 0;
        if (paths.Count == 0 && _hcl.Value.Count == 0)
        {
            return hasDataDirectory ? null : throw new CommandException(
                $"{DefaultConfigDirectory} does not exist. Name Consul's files with -config-dir, -config-file or -data-dir.");
        }

        var flags = new ConfigObject();
        if (hasDataDirectory) flags["data_dir"] = _dataDirectory.Value;
        return new ConfigInput(flags, paths, Format: null, _hcl.Value, Dev: false);
    }

    private void Copy(ConsulData data, TextWriter output)
    {
        int copied = data.CopyTo(_copyTo.Value);
        string present = copied < data.Files.Count ? " The others were already there." : "";
        output.WriteLine($"Copied {copied} of {data.Files.Count} files to {_copyTo.Value}.{present}");
        if (!Environment.IsPrivilegedProcess) return;
        output.WriteLine("The new files belong to root. If the agent runs as Consul's user, run:");
        output.WriteLine(ShellText.Command($"    chown -R --reference={data.Root} {_copyTo.Value}"));
    }

    private static void PrintImportSteps(TextWriter output)
    {
        output.WriteLine("Ready. Stop Consul without letting it leave, and start consul-fast as the same user with the same files.");
        output.WriteLine("The script in docs/operate/migrate.md rehearses the import on one server, and keeps the pause short.");
    }

    private static void PrintServerSteps(string directory, bool needsSnapshot, TextWriter output)
    {
        directory = Path.TrimEndingDirectorySeparator(directory);
        string old = directory + ".old";
        if (needsSnapshot)
        {
            output.WriteLine("Do not replace this server alone. Save a snapshot, stop all servers without letting them leave,");
            output.WriteLine("and start the new ones with -restore: see \"Migrate by snapshot\" in docs/operate/migrate-other-routes.md.");
        }

        output.WriteLine("Ready. Once Consul has stopped, give the server a new data directory:");
        output.WriteLine(ShellText.Command($"    mv -T {directory} {old}"));
        output.WriteLine(ShellText.Command($"Then repeat this command with -data-dir={old} -copy-to={directory}"));
    }
}
