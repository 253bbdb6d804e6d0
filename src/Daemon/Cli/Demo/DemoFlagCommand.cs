using System.Net;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Base class of <c>demo</c> and its subcommands, which find each other through <c>-base-port</c>.</summary>
internal abstract class DemoFlagCommand : FlagCommand
{
    private const int FirstUnprivilegedPort = 1024;

    private readonly Flag<long> _basePort;

    protected DemoFlagCommand(string basePortUsage) => _basePort = Flags.Int("base-port", basePortUsage);

    /// <returns>Null if the flag is not set.</returns>
    /// <exception cref="CommandException">The agents' ports would be invalid.</exception>
    protected int? ReadBasePort(int agents) => _basePort.Value == 0
        ? null : ReadInRange(_basePort, FirstUnprivilegedPort, IPEndPoint.MaxPort + 1 - (agents * DemoLayout.PortsPerAgent));

    /// <exception cref="CommandException">The value is out of range.</exception>
    protected static int ReadInRange(Flag<long> flag, int min, int max) => flag.Value >= min && flag.Value <= max
        ? (int)flag.Value : throw new CommandException($"-{flag.Name} must be between {min} and {max}");
}
