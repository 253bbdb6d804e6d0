using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method read</c></summary>
internal sealed class AuthMethodReadCommand : AclCommand
{
    private readonly Flag<string> _name;

    public AuthMethodReadCommand()
        : base(AclKind.AuthMethod, "read")
    {
        _name = Flags.String("name", "Selects the auth method by its name. Required.");
        AddOutputFlags();
    }

    public override string Synopsis => "Prints one auth method";

    protected override string Usage => """
        Usage: consul-fast acl auth-method read -name NAME [options]

          Shows an auth method and its configuration.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => _name.Value.Length == 0
        ? Task.FromResult(context.Fail("Must specify the -name parameter"))
        : WithClientAsync(
            context, async client => PrintRead(context, await client.GetAsync(Kind.GetPath(_name.Value)), "name", _name.Value));
}
