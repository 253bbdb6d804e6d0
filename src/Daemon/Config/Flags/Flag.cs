namespace Consul.Fast.Daemon.Config.Flags;

/// <summary>A flag in a <see cref="FlagSet"/>: its name, description and value.</summary>
internal abstract class Flag
{
    private protected Flag(string name, string usage, bool shared)
    {
        Name = name;
        Shared = shared;
        (Placeholder, Usage) = Unquote(usage);
    }

    /// <summary>The name without dashes.</summary>
    public string Name { get; }

    /// <summary>The description, without the backquotes around its placeholder.</summary>
    public string Usage { get; }

    /// <summary>The backquoted word in the description, or null.</summary>
    public string? Placeholder { get; }

    /// <summary>True for the flags common to all commands that use the HTTP API. The help lists them separately.</summary>
    public bool Shared { get; }

    /// <summary>True once a value was given on the command line.</summary>
    public bool IsSet { get; protected set; }

    /// <summary>A boolean flag takes its value only after <c>=</c> and means true without one.</summary>
    public abstract bool IsBoolean { get; init; }

    /// <summary>The value's name in the help if the description has no placeholder; empty for booleans.</summary>
    public abstract string TypeWord { get; }

    /// <summary>The default value as printed in the help; empty for a zero value.</summary>
    public abstract string DefaultText { get; }

    /// <summary>
    /// Parses and sets a value. <paramref name="error"/> is Go's error text, such as <c>parse error</c> or <c>value out of range</c>.
    /// </summary>
    public abstract bool TrySet(string value, out string error);

    private static (string? Placeholder, string Usage) Unquote(string usage)
    {
        int open = usage.IndexOf('`', StringComparison.Ordinal);
        int close = open < 0 ? -1 : usage.IndexOf('`', open + 1);
        if (close < 0) return (null, usage);
        string word = usage[(open + 1)..close];
        return (word, usage[..open] + word + usage[(close + 1)..]);
    }
}
