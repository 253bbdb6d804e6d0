using Consul.Fast.Daemon.Cli.Acl;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method list</c></summary>
internal sealed class AuthMethodListCommand : AclCommand
{
    public AuthMethodListCommand()
        : base(AclKind.AuthMethod, "list") => AddOutputFlags();

    public override string Synopsis => "Prints all auth methods";

    protected override string Usage => """
        Usage: consul-fast acl auth-method list [options]

          Lists all auth methods, without their configuration.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => ListAsync(context);
}
