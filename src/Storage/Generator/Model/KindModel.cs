namespace Consul.Fast.Storage.Generator.Model;

/// <summary>The declaration of a config entry kind.</summary>
/// <param name="Name">The name of the record.</param>
/// <param name="Options">The named arguments of the record's attribute, in the syntax of an object initializer.</param>
/// <param name="HasName">The record has the fields <c>Kind</c> and <c>Name</c>.</param>
internal sealed record KindModel(string Kind, string Name, string Options, bool HasName)
{
    /// <summary>The namespace of all kinds.</summary>
    public const string Namespace = "Consul.Fast.Storage.ConfigEntries";

    /// <summary>The class that names and lists the kinds.</summary>
    public const string ListClass = "ConfigEntryKinds";

    public const string Interface = $"global::{Namespace}.IConfigEntry";

    public string FullName => $"global::{Namespace}.{Name}";
}
