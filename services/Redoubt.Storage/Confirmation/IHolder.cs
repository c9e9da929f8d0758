using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Confirmation;

/// <summary>A copy whose pages a base backup is compared with.</summary>
internal interface IHolder
{
    string Name { get; }

    Task<PinDescription> DescribeAsync(DescribePinRequest request, CancellationToken cancellation);

    Task<PageDigests> DigestAsync(DigestPagesRequest request, CancellationToken cancellation);
}
