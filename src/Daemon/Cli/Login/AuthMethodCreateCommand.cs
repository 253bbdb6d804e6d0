using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method create</c></summary>
internal sealed class AuthMethodCreateCommand : AuthMethodCommand
{
    private readonly Flag<string> _type;
    private readonly Flag<string> _name;
    private readonly AuthMethodFlags _method;

    public AuthMethodCreateCommand()
    {
        _type = Flags.String("type", "Type of the auth method: `jwt|kubernetes`. Required.");
        _name = Flags.String("name", "Name of the auth method. Required.");
        _method = new AuthMethodFlags(Flags);
    }

    public override string Name => "acl auth-method create";

    public override string Synopsis => "Create an ACL auth method";

    protected override string Usage => """
        Usage: consul-fast acl auth-method create -name NAME -type TYPE [options]

          Creates an auth method, which lets the users of an identity provider log in.
          Binding rules determine their permissions.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_type.Value.Length == 0) return FailWithHelp(context, "Missing required '-type' flag");
        if (_name.Value.Length == 0) return FailWithHelp(context, "Missing required '-name' flag");
        if (RefusesFormat(context)) return ExitCode.Error;
        var plain = new AclAuthMethod { Name = _name.Value, Type = _type.Value };
        (AclAuthMethod? method, string error) = await _method.ApplyAsync(plain, isWhole: true, context);
        if (method is null) return context.Fail(error);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        using ByteArrayContent body = Body(method);
        return Show(context, await client.PutAsync(Path, body: body), "Failed to create new auth method", Write);
    }
}
