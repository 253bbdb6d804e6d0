using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies the steps of the handshake to a peering's secrets. No error contains a secret.</summary>
internal static class PeeringSecretsWriter
{
    /// <returns>The reason nothing was written, or null.</returns>
    public static string? Write(StateEdit edit, PeeringSecretsRequest request)
    {
        if (request.Step == PeeringSecretsStep.None) return null;
        if (PeeringTables.FindById(edit, request.PeeringId) is not { } peering)
            return $"unknown peering {GoText.Quote(request.PeeringId)} for secret";
        PeeringSecrets stored = edit.Get(PeeringTables.Secrets, RowKey.FromName(peering.Id)) ?? new() { PeeringId = peering.Id };
        if (Check(edit, peering, stored, request) is { } error) return error;
        PeeringTables.Store(edit, request.Step switch
        {
            PeeringSecretsStep.Generate => stored with { Establishment = request.EstablishmentSecret },
            PeeringSecretsStep.Exchange => stored with { Establishment = "", Pending = request.StreamSecret },
            _ => stored with { Active = request.StreamSecret, Pending = "" },
        });
        return null;
    }

    private static string? Check(StateEdit edit, ClusterPeering peering, PeeringSecrets stored, PeeringSecretsRequest request)
    {
        if (peering.IsDialer != (request.Step == PeeringSecretsStep.Establish))
            return $"peering {GoText.Quote(peering.Name)} is {(peering.IsDialer ? "a dialer" : "an acceptor")}, and cannot apply {request}";
        string secret = request.Step == PeeringSecretsStep.Generate ? request.EstablishmentSecret : request.StreamSecret;
        return request.Step switch
        {
            PeeringSecretsStep.Exchange when !PeeringSecrets.Matches(stored.Establishment, request.EstablishmentSecret) =>
                PeeringErrors.InvalidEstablishmentSecret,
            PeeringSecretsStep.Promote when !PeeringSecrets.Matches(stored.Pending, secret) => PeeringErrors.InvalidPendingSecret,
            _ when secret.Length == 0 => $"missing secret for peering {GoText.Quote(peering.Name)}",
            PeeringSecretsStep.Generate or PeeringSecretsStep.Exchange when IsIssued(edit, secret) => "peering secret is already in use",
            _ => null,
        };
    }

    /// <summary>Returns whether an acceptor has the secret. A dialer's secrets were chosen by its peer, and do not count.</summary>
    private static bool IsIssued(StateEdit edit, string secret)
    {
        foreach (ByteMapEntry<PeeringSecrets> entry in edit.Rows(PeeringTables.Secrets).WithPrefix([]))
        {
            PeeringSecrets row = entry.Value;
            bool isSame = row.Establishment == secret || row.Active == secret || row.Pending == secret;
            if (isSame && PeeringTables.FindById(edit, row.PeeringId) is { IsDialer: false }) return true;
        }

        return false;
    }
}
