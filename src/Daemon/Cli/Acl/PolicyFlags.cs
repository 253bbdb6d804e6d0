using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>The flags that describe a policy.</summary>
internal sealed class PolicyFlags(FlagSet flags)
{
    public Flag<string> Name { get; } = flags.String("name", "The policy's name");

    public Flag<string> Description { get; } = flags.String("description", "A description of the policy");

    public Flag<List<string>> Datacenters { get; } = flags.Strings(
        "valid-datacenter", "Datacenter that the policy should be valid within. This flag may be specified multiple times");

    public Flag<string> Rules { get; } = flags.String(
        "rules", "The policy rules. Use @FILE to read them from a file, or '-' to read them from standard input");
}
