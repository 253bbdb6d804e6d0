using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Compares with the runtime's certificates. RSA signatures are deterministic, so all bytes must be equal.</summary>
public sealed class CertificateDerTests
{
    private static readonly DateTimeOffset s_earliest = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Random_certificates_are_written_and_read_as_by_the_runtime()
    {
        var random = new Random(Samples.Seed);
        using SigningKey issuerKey = SigningKey.Create("rsa", 2048), elliptic = SigningKey.Create();
        X500DistinguishedName issuer = MeshCa.GetName("issuer");
        for (int round = 0; round < 100; round++)
        {
            byte[] keyId = random.GetItems<byte>([0, 1, 255], random.Next(3) * 10), number = new byte[sizeof(ulong)];
            CertificateRequest request = CreateRequest(random, round % 2 == 0 ? issuerKey : elliptic, keyId);
            ulong serial = Math.Max(ulong.MaxValue >> random.Next(64) & ~(ulong)random.Next(), 1);
            BinaryPrimitives.WriteUInt64BigEndian(number, serial);
            // The encoding of a time changes in 2050.
            DateTimeOffset from = s_earliest.AddDays(random.NextDouble() * 20_000).ToOffset(TimeSpan.FromHours(random.Next(-12, 13)));
            DateTimeOffset to = from.AddDays(random.NextDouble() * 4000);

            string pem = CertificateDer.Sign(request, issuer, issuerKey.Generator, from, to, serial);

            using X509Certificate2 expected = request.Create(issuer, issuerKey.Generator, from, to, number);
            Assert.Equal(CertificateText.Write(expected), pem);
            Assert.Equal(
                new CertificateFields(pem, CertificateText.SerialNumber(expected), expected.NotBefore, expected.NotAfter, CertificateText.Hex(keyId)),
                CertificateDer.Read(pem + pem));
        }
    }

    [Fact]
    public void Damaged_certificate_is_read_or_rejected_with_the_usual_error()
    {
        var random = new Random(Samples.Seed);
        using SigningKey key = SigningKey.Create();
        string pem = CertificateDer.Sign(CreateRequest(random, key, [1]), MeshCa.GetName("a"), key.Generator, s_earliest, s_earliest, 1);
        using X509Certificate2 whole = CertificateText.Read(pem);
        for (int round = 0; round < 2000; round++)
        {
            byte[] damaged = whole.RawData;
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);

            Exception? error = Record.Exception(() => CertificateDer.Read(PemEncoding.WriteString("CERTIFICATE", damaged)));

            Assert.True(error is null or CertificateException, $"{error}");
        }
    }

    private static CertificateRequest CreateRequest(Random random, SigningKey key, byte[] keyId)
    {
        var request = new CertificateRequest(MeshCa.GetName(new string('a', random.Next(1, 300))), key.PublicKey, HashAlgorithmName.SHA256);
        if (random.Next(2) == 0) request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, random.Next(2) == 0));
        if (keyId.Length > 0) request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(keyId));
        return request;
    }
}
