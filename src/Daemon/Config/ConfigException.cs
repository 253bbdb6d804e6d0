namespace Consul.Fast.Daemon.Config;

/// <summary>Thrown for an invalid configuration. The message is shown to the user.</summary>
internal sealed class ConfigException(string message, Exception? inner = null) : Exception(message, inner);
