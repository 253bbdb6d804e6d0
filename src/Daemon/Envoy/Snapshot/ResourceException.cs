namespace Consul.Fast.Daemon.Envoy.Snapshot;

/// <summary>The configuration cannot be turned into xDS resources. The streams that need them end with this message.</summary>
internal sealed class ResourceException(string message, Exception? cause = null) : Exception(message, cause);
