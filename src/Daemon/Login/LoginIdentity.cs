using Consul.Fast.Daemon.Filter;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login;

/// <summary>The verified identity of a login, as seen by binding rules. Immutable.</summary>
internal sealed record LoginIdentity
{
    /// <summary>The fields that selectors see under <c>value</c> or <c>entity_tags</c>. A claim that a JWT lacks has no entry.</summary>
    public SortedMap<string> Values { get; init; } = SortedMap<string>.Empty;

    /// <summary>The fields that selectors see under <c>list</c>.</summary>
    public SortedMap<IReadOnlyList<string>?> Lists { get; init; } = SortedMap<IReadOnlyList<string>?>.Empty;

    /// <summary>The variables for bind name templates, keyed by full name. Values that the provider did not supply are empty.</summary>
    public SortedMap<string> Variables { get; init; } = SortedMap<string>.Empty;

    /// <summary>Returns an empty string for an unknown variable.</summary>
    public string GetVariable(string name) => Variables.TryGetValue(name, out string? value) ? value : "";
}

/// <summary>The variables and selector fields available to an auth method's binding rules.</summary>
/// <param name="Variables">The variables for bind name templates.</param>
internal sealed record LoginTerms(IReadOnlyList<string> Variables, Selectable<LoginIdentity> Selectors);

/// <summary>Validates the bearer tokens presented to an auth method. Thread safe.</summary>
internal interface ILoginValidator
{
    /// <param name="bearer">The token issued by the identity provider.</param>
    /// <returns>The token's identity, or the reason for rejecting it.</returns>
    ValueTask<RpcResult<LoginIdentity>> CheckAsync(string bearer);
}
