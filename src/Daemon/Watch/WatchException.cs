namespace Consul.Fast.Daemon.Watch;

/// <summary>Thrown for an invalid watch definition. The message is shown to the user.</summary>
internal sealed class WatchException(string message) : Exception(message);
