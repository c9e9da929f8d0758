using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Redoubt.Archive.Stores;

/// <summary>Leaves out the SDK's query parameter <c>x-id</c>. Amazon ignores it, and Google's and other servers refuse it.</summary>
internal sealed class PortableS3Client : AmazonS3Client
{
    public PortableS3Client(AmazonS3Config config)
        : base(config)
    {
    }

    public PortableS3Client(AWSCredentials credentials, AmazonS3Config config)
        : base(credentials, config)
    {
    }

    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.AddHandlerAfter<Marshaller>(new WithoutOperationId());
    }

    private sealed class WithoutOperationId : PipelineHandler
    {
        public override Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            executionContext.RequestContext.Request.SubResources.Remove("x-id");
            return base.InvokeAsync<T>(executionContext);
        }
    }
}
