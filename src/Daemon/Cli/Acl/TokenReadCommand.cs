using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token read</c>.</summary>
internal sealed class TokenReadCommand : AclCommand
{
    private const string SelfPath = "/v1/acl/token/self";

    private readonly Flag<string> _id;
    private readonly Flag<string> _accessor;
    private readonly Flag<bool> _self;
    private readonly Flag<bool> _expanded;

    public TokenReadCommand()
        : base(AclKind.Token, "read")
    {
        _id = Flags.String("id", "Selects the token by its AccessorID, or by an unambiguous start of it.");
        _accessor = Flags.String("accessor-id", "Alias for -id");
        _self = Flags.Bool("self", "Read the token used for this request. Requires no additional permissions");
        _expanded = Flags.Bool("expanded", "Also show the token's roles and the rules of all its policies. Requires acl:read");
        AddOutputFlags();
    }

    public override string Synopsis => "Prints one token";

    protected override string Usage => """
        Usage: consul-fast acl token read [options] -id TOKENID

          Prints the details of a token.

              $ consul-fast acl token read -id 7c1e
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string specified = _id.Value.Length > 0 ? _id.Value : _accessor.Value;
        if (specified.Length == 0 && !_self.Value) return Task.FromResult(context.Fail("Must specify the -id parameter"));
        if (_self.Value && _expanded.Value) return Task.FromResult(context.Fail("Cannot combine -self and -expanded; use -id"));
        if (_self.Value)
            return WithClientAsync(context, async client => Print(context, await client.GetAsync(SelfPath), "Error reading token: "));
        return WithIdAsync(context, specified, name: "", async (client, id) =>
        {
            Reply reply = await client.GetAsync(Kind.GetPath(id), new QueryText().AddIf(_expanded.Value, "expanded", "true"));
            if (_expanded.Value && reply.TryRead(static root => root.Text("ResolvedByAgent"), out string? server, out _) && server == "")
                return context.Fail("The agent or its servers do not support -expanded");
            return Print(context, reply, $"Error reading token \"{id}\": ");
        });
    }
}
