using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The part of <see cref="ConfigEntryRules"/> for the kinds in <see cref="ConfigEntryKinds.Newer"/>.</summary>
internal static class NewerEntryRules
{
    public static IConfigEntry? Create(string kind, string name) => kind switch
    {
        ConfigEntryKinds.ApiGateway => new ApiGatewayConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.HttpRoute => new HttpRouteConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.TcpRoute => new TcpRouteConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.InlineCertificate => new InlineCertificateConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.FileSystemCertificate => new FileSystemCertificateConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.JwtProvider => new JwtProviderConfigEntry { Kind = kind, Name = name },
        ConfigEntryKinds.ExportedServices => new ExportedServicesConfigEntry { Kind = kind, Name = name },
        _ => null,
    };

    public static IConfigEntry Normalize(IConfigEntry entry) => entry switch
    {
        ApiGatewayConfigEntry gateway => ApiGatewayRules.Normalize(gateway),
        HttpRouteConfigEntry route => GatewayRouteRules.Normalize(route),
        TcpRouteConfigEntry route => GatewayRouteRules.Normalize(route),
        JwtProviderConfigEntry provider => JwtProviderRules.Normalize(provider),
        ExportedServicesConfigEntry exports => ExportedServicesRules.Normalize(exports),
        _ => entry,
    };

    public static string? Check(IConfigEntry entry) => entry switch
    {
        { Name: "" } => ConfigEntryRules.NameRequired,
        ApiGatewayConfigEntry gateway => ApiGatewayRules.Check(gateway),
        HttpRouteConfigEntry route => GatewayRouteRules.Check(route),
        TcpRouteConfigEntry route => GatewayRouteRules.Check(route),
        InlineCertificateConfigEntry certificate => InlineCertificateRules.Check(certificate),
        JwtProviderConfigEntry provider => JwtProviderRules.Check(provider),
        ExportedServicesConfigEntry exports => ExportedServicesRules.Check(exports),
        _ => null,
    } ?? MetaRules.Check(entry.Meta);

    public static bool Same(IConfigEntry left, IConfigEntry right) => (left, right) switch
    {
        (ApiGatewayConfigEntry a, ApiGatewayConfigEntry b) => RecordEquality.Same(a, b),
        (HttpRouteConfigEntry a, HttpRouteConfigEntry b) => RecordEquality.Same(a, b),
        (TcpRouteConfigEntry a, TcpRouteConfigEntry b) => RecordEquality.Same(a, b),
        (InlineCertificateConfigEntry a, InlineCertificateConfigEntry b) => RecordEquality.Same(a, b),
        (FileSystemCertificateConfigEntry a, FileSystemCertificateConfigEntry b) => RecordEquality.Same(a, b),
        (JwtProviderConfigEntry a, JwtProviderConfigEntry b) => RecordEquality.Same(a, b),
        (ExportedServicesConfigEntry a, ExportedServicesConfigEntry b) => RecordEquality.Same(a, b),
        _ => false,
    };

    /// <summary>Returns the first error in a list, prefixed with the field's name and the item's index.</summary>
    public static string? FirstError<T>(string field, IReadOnlyList<T>? items, Func<T, string?> check) => items?
        .Select((item, index) => check(item) is { } error ? $"{field}[{index}]: {error}" : null)
        .FirstOrDefault(static error => error is not null);

    /// <summary>Converts the items of a list, and keeps a null list null.</summary>
    public static IReadOnlyList<T>? Convert<T>(IReadOnlyList<T>? items, Func<T, T> convert) =>
        items is null ? null : [.. items.Select(convert)];

    /// <summary>Fills in the kind of the references that have none.</summary>
    public static IReadOnlyList<ResourceReference>? WithDefaultKind(IReadOnlyList<ResourceReference>? references, string kind) =>
        Convert(references, reference => reference.Kind.Length == 0 ? reference with { Kind = kind } : reference);
}
