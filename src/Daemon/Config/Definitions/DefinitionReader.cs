using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>Reads service and check definitions from blocks of configuration files.</summary>
[BlockReaders(typeof(ServiceDefinition))]
internal static partial class DefinitionReader
{
    /// <summary>Reads a service definition. Its <c>check</c> is appended to <c>checks</c>.</summary>
    public static ServiceDefinition ServiceDefinition(BlockFields fields)
    {
        ServiceDefinition read = ServiceDefinitionFields(fields);
        IEnumerable<CheckType?> single = fields.Has("check") ? [read.Check] : [];
        ServiceDefinition service = read with
        {
            Kind = Kind(read.Kind),
            Check = Storage.Records.CheckType.None,
            Checks = [.. read.Checks ?? [], .. single],
        };
        foreach (string error in FindErrors(service, service.Id.Length > 0 ? service.Id : service.Name)) fields.ReportError(error);
        return service;
    }

    /// <summary>Reads service weights. A file may set only one of the two weights.</summary>
    public static ServiceWeights ServiceWeights(BlockFields fields) =>
        new(fields.Int("passing", value: 1), fields.Int("warning", value: 1));

    /// <summary>Treats an unknown kind as a typical service.</summary>
    private static string Kind(string kind) => ServiceKinds.IsProxy(kind) ? kind : "";

    private static IEnumerable<string> FindErrors(ServiceDefinition service, string id)
    {
        if (ServiceMeta.Check(service.Kind, service.Meta) is { } meta) yield return $"invalid meta for service {id}: {meta}";
        if (DefinitionRules.FindWeightsError(service.Weights) is { } weights)
            yield return $"Invalid weight definition for service {id}: {weights}";
        if (service.SocketPath.Length > 0 && (service.Address.Length > 0 || service.Port != 0 || service.Ports is not null))
            yield return $"service {id} cannot have both socket path {service.SocketPath} and address/port";
    }
}
