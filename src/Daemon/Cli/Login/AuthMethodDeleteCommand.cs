using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method delete</c></summary>
internal sealed class AuthMethodDeleteCommand : AclCommand
{
    private readonly Flag<string> _name;

    public AuthMethodDeleteCommand()
        : base(AclKind.AuthMethod, "delete") => _name = Flags.String("name", "Selects the auth method by its name. Required.");

    public override string Synopsis => "Removes an auth method with its rules and tokens";

    protected override string Usage => """
        Usage: consul-fast acl auth-method delete -name NAME [options]

          Deletes an auth method, its binding rules and all tokens created through it.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => _name.Value.Length == 0
        ? Task.FromResult(context.Fail("Must specify the -name parameter"))
        : WithClientAsync(context, client => DeleteAsync(context, client, _name.Value));
}
