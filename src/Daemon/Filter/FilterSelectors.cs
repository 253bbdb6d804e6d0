using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Filter;

/// <summary>The fields that filter expressions can select, by record type.</summary>
[Selectors(typeof(CheckServiceNode), typeof(ServiceInstance), typeof(NodeInfo), typeof(Intention), typeof(ResolvedExportedService))]
internal static partial class FilterSelectors;
