using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary>Base class for commands that operate on existing config entries.</summary>
internal abstract class ConfigEntryCommand : ClientCommand
{
    protected const string Path = "/v1/config";

    private readonly Flag<string> _kind;
    private readonly Flag<string>? _name;

    /// <param name="verb">The operation, for flag descriptions, e.g. <c>read</c>.</param>
    /// <param name="needsName">Whether the command targets one entry rather than all entries of a kind.</param>
    protected ConfigEntryCommand(string verb, bool needsName = true)
        : base(ClientFlagSets.Client | ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _kind = Flags.String("kind", $"Selects what to {verb} by its Kind, such as service-defaults.");
        if (needsName) _name = Flags.String("name", $"Selects what to {verb} by its Name.");
    }

    protected override string ConnectPrefix => "Error connect to Consul agent: ";

    /// <summary>An entry read from a file, whose kind and name replace the flags.</summary>
    protected IConfigEntry? FromFile { get; set; }

    protected string Kind => FromFile?.EntryKind ?? _kind.Value;

    protected string EntryName => FromFile?.Name ?? _name!.Value;

    /// <summary>The entry's kind and name, for error messages.</summary>
    protected string Entry => $"{Kind}/{EntryName}";

    protected string EntryPath => $"{Path}/{QueryText.EscapePath(Kind)}/{QueryText.EscapePath(EntryName)}";

    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (await PrepareAsync(context) is { } error) return context.Fail(error);
        if (Kind.Length == 0) return context.Fail("Must specify the -kind parameter");
        if (_name is not null && EntryName.Length == 0) return context.Fail("Must specify the -name parameter");
        using ConsulClient? client = Connect(context);
        return client is null ? ExitCode.Error : await CallAsync(client, context);
    }

    /// <summary>Checks the flags of the derived command. Returns an error message, or null.</summary>
    protected virtual Task<string?> PrepareAsync(CommandContext context) => Task.FromResult<string?>(null);

    protected abstract Task<int> CallAsync(ConsulClient client, CommandContext context);
}
