namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>Collects the errors found while decoding a config entry.</summary>
internal sealed class EntryErrors
{
    private readonly List<string> _errors = [];
    private readonly List<string> _unknown = [];

    /// <summary>All errors as one message, or null. Unknown keys are reported only if all values were decoded.</summary>
    public string? Text => ValueText ?? (_unknown.Count > 0 ? ErrorList.Format(_unknown) : null);

    /// <summary>The value errors as one message, ignoring unknown keys; null if there are none.</summary>
    public string? ValueText => _errors.Count > 0 ? ErrorList.FormatDecoding(_errors) : null;

    public void Add(string error) => _errors.Add(error);

    /// <param name="feature">The Enterprise feature that the key belongs to, as a plural noun.</param>
    public void AddUnknown(string path, string? feature = null)
    {
        // Ignore these keys, because users write back entries that they have read.
        if (path is "CreateIndex" or "ModifyIndex" or "Kind" or "kind") return;
        if (path.EndsWith("namespace", StringComparison.OrdinalIgnoreCase)) feature = "namespaces";
        string remark = feature is null ? "" : $", {feature} are a consul enterprise feature";
        _unknown.Add($"invalid config key \"{path}\"{remark}");
    }
}
