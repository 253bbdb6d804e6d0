namespace Consul.Fast.Daemon.Cli;

/// <summary>What happens to positional arguments that a command does not read. Consul ignores them silently.</summary>
internal enum StrayArguments
{
    /// <summary>There are none, because the command uses or rejects every argument itself.</summary>
    None,

    /// <summary>The command warns and runs, because it changes nothing that an argument could have named.</summary>
    Warn,

    /// <summary>The command fails, because it would change something else than requested, as <c>maint -enable web</c> would.</summary>
    Reject,
}
