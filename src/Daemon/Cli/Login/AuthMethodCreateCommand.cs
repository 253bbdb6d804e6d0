using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Login;

/// <summary><c>consul acl auth-method create</c></summary>
internal sealed class AuthMethodCreateCommand : AclCommand
{
    private readonly Flag<string> _type;
    private readonly Flag<string> _name;
    private readonly AuthMethodFlags _method;

    public AuthMethodCreateCommand()
        : base(AclKind.AuthMethod, "create")
    {
        _type = Flags.String("type", "The kind of identity provider: `aws-iam|jwt|kubernetes`. Required.");
        _name = Flags.String("name", "The name that users pass to login -method. Required.");
        _method = new AuthMethodFlags(Flags);
        AddOutputFlags();
    }

    public override string Synopsis => "Lets an identity provider's users log in";

    protected override string Usage => """
        Usage: consul-fast acl auth-method create -name NAME -type TYPE [options]

          Creates an auth method, which lets the users of an identity provider log in.
          Binding rules determine their permissions.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_type.Value.Length == 0) return FailWithHelp(context, "Missing required '-type' flag");
        if (_name.Value.Length == 0) return FailWithHelp(context, "Missing required '-name' flag");
        if (FormatError is { } invalid) return context.Fail(invalid);
        var plain = new AclAuthMethod { Name = _name.Value, Type = _type.Value };
        (AclAuthMethod? method, string error) = await _method.ApplyAsync(plain, isWhole: true, context);
        if (method is null) return context.Fail(error);
        using ByteArrayContent body = Body(method, RecordJson.Write, JsonLayout.Compact);
        return await WithClientAsync(
            context, async client => Print(context, await client.PutAsync(Kind.Path, body: body), "Failed to create new auth method: "));
    }
}
