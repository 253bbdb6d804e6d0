namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Collects the errors found while decoding a config entry.</summary>
internal sealed class EntryErrors(string kind, EntryAuthor author)
{
    private readonly List<string> _errors = [];
    private readonly List<string> _unknown = [];

    /// <summary>All errors as one message, or null. Unknown keys are reported only if all values were decoded.</summary>
    public string? Text => ValueText ?? (_unknown.Count > 0 ? ErrorList.Format(_unknown) : null);

    /// <summary>The value errors as one message, ignoring unknown keys; null if there are none.</summary>
    public string? ValueText => _errors.Count > 0 ? ErrorList.FormatDecoding(_errors) : null;

    public void Add(string error) => _errors.Add(error);

    /// <inheritdoc cref="UnknownEntryKey.GetError" path="/param"/>
    public void AddUnread(string parent, string key, object? value)
    {
        if (UnknownEntryKey.GetError(kind, author, parent, key, value) is { } error) _unknown.Add(error);
    }
}
