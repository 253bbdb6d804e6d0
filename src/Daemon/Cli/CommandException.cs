namespace Consul.Fast.Daemon.Cli;

/// <summary>Thrown when a command cannot continue. The message is shown to the user.</summary>
internal sealed class CommandException(string message) : Exception(message);
