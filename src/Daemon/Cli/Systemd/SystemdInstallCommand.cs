using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Systemd;

/// <summary><c>systemd install</c>: installs this binary as the service that the Debian package provides.</summary>
internal sealed class SystemdInstallCommand : FlagCommand
{
    private readonly string _binary;
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _root;

    /// <param name="binary">The path of the running binary.</param>
    public SystemdInstallCommand(string binary)
    {
        _binary = binary;
        _prefix = Flags.String("prefix", "Installs the binary, the scripts and the examples below this directory.", "/usr/local");
        _root = Flags.String(
            "root", "Only writes the files, into this directory in place of /, and prints the remaining steps. Needs no root privileges.");
    }

    public override string Name => "systemd install";

    public override string Synopsis => "Installs this binary, and a unit that runs its agent";

    protected override string Usage => """
        Usage: consul-fast systemd install [options]

          Copies this binary to /usr/local/bin, and installs the service consul-fast as
          the Debian package does: the unit with its reload script, the user
          consul-fast, and the directories /etc/consul.d, /var/lib/consul-fast and
          /var/log/consul-fast. Run it as root.

          It does not configure, start or restart the agent. To upgrade, run it with the
          new binary, and restart the service. Configuration, data and drop-ins stay
          unchanged.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string prefix = _prefix.Value.TrimEnd('/');
        if (FindUsageError(arguments, prefix) is { } misuse) return context.Fail(misuse);
        var installation = new ServiceInstallation(_root.Value, prefix, context.Out);
        try
        {
            installation.CheckExistingUnit();
            installation.WriteBinary(_binary);
            installation.WriteSupportFiles();
            if (_root.Value.Length > 0) Stage(installation, context.Out);
            else await ActivateAsync(installation, context.Out);
            return ExitCode.Success;
        }
        catch (CommandException ex)
        {
            return context.Fail($"Error installing the service: {ex.Message}");
        }
    }

    private static void Stage(ServiceInstallation installation, TextWriter output)
    {
        installation.WriteUnit();
        output.WriteLine("\nWhen the files are on the host, create the user and the directories there, as root:");
        output.WriteLine($"    {installation.PreparationScript}");
        output.WriteLine("    systemctl daemon-reload");
    }

    /// <summary>The unit comes last, so that its presence shows a complete installation.</summary>
    private static async Task ActivateAsync(ServiceInstallation installation, TextWriter output)
    {
        await RunProgramAsync(installation.PreparationScript);
        installation.WriteUnit();
        // systemd does not run while an image is built.
        if (Directory.Exists("/run/systemd/system")) await RunProgramAsync("systemctl", "daemon-reload");
        output.WriteLine("\nInstalled the service consul-fast. Put its configuration into /etc/consul.d, and start it with:");
        output.WriteLine("    sudo systemctl enable --now --no-block consul-fast");
        output.WriteLine("An agent that already runs uses this binary after: sudo systemctl restart consul-fast");
    }

    private static async Task RunProgramAsync(params string[] command)
    {
        var launch = new ProcessLaunch(command) { Output = ProcessOutputMode.Merged };
        using SpawnedProcess process = CurrentPlatform.Processes.Start(launch, out string error) ?? throw new CommandException(error);
        (string output, ProcessEnd end) = await process.ReadToEndAsync();
        if (end.Code != 0) throw new CommandException($"{string.Join(' ', command)} failed with {end}: {output.Trim()}");
    }

    private string? FindUsageError(string[] arguments, string prefix)
    {
        if (arguments.Length > 0) return $"Too many arguments (expected 0, got {arguments.Length})";
        if (CurrentPlatform.SystemName != "linux") return "systemd services exist only on Linux";
        // The unit and the scripts contain the prefix without quotes.
        if (!prefix.StartsWith('/') || ShellText.Quote(prefix) != prefix || prefix.Split('/').Contains(".."))
            return "-prefix must be an absolute path below /, without spaces or special characters, and without \"..\"";
        // An unset shell variable must not turn a trial into an installation.
        if (_root.IsSet) return _root.Value.Length == 0 ? "-root must name a directory" : null;
        return Environment.IsPrivilegedProcess ? null : "Installing the service needs root: use sudo, or only write its files with -root";
    }
}
