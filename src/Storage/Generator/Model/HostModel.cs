namespace Consul.Fast.Storage.Generator.Model;

/// <summary>A host: a class that requests generated methods for structs.</summary>
/// <param name="Structs">The structs named by the host, and all structs nested in them.</param>
/// <param name="Own">The names of the structs for which the host has a handwritten method.</param>
/// <param name="Kinds">All config entry kinds if the host names <c>IConfigEntry</c>, otherwise none.</param>
internal sealed record HostModel(
    string Namespace, string Name, EquatableList<StructModel> Structs, EquatableList<string> Own, EquatableList<KindModel> Kinds,
    EquatableList<Finding> Findings);
