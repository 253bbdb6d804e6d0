using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token read</c>.</summary>
internal sealed class TokenReadCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _accessor;
    private readonly Flag<bool> _self;

    public TokenReadCommand()
        : base(AclKind.Token, "read")
    {
        _id = Flags.String("id", "The Accessor ID of the token to read, or a unique ID prefix");
        _accessor = Flags.String("accessor-id", "Alias for -id");
        _self = Flags.Bool("self", "Read the token used for this request. Requires no additional permissions");
        AddOutputFlags();
    }

    public override string Synopsis => "Read an ACL token";

    protected override string Usage => """
        Usage: consul-fast acl token read [options] -id TOKENID

          Prints the details of a token.

              $ consul-fast acl token read -id 4be56c77-82
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string given = _id.Value.Length > 0 ? _id.Value : _accessor.Value;
        if (given.Length == 0 && !_self.Value) return Task.FromResult(context.Fail("Must specify the -id parameter"));
        return WithClientAsync(context, async client =>
        {
            if (_self.Value) return Print(context, await client.GetAsync($"{Kind.Path}/self"), "Error reading token: ");
            (string id, string? error) = await new AclFinder(client).FindAsync(Kind, given);
            return error is not null
                ? context.Fail($"Error determining token ID: {error}")
                : Print(context, await client.GetAsync($"{Kind.Path}/{id}"), $"Error reading token \"{id}\": ");
        });
    }
}
