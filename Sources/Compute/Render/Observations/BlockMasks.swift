import Basics
import CKernels
import Plans
import Requests

/// A cloud mask of one scene, with the scene choices that share it. A `SceneChoice` is a group of outputs
/// that take each pixel from the same scene.
struct MaskGroup {
    var choices: [Int]
    /// The mask is nil if these choices are not masked.
    var mask: Mask?
    /// The error if the scene's classification band could not be read.
    var problem: RasterError?

    struct Mask {
        let table: [UInt8]
        /// Whether output pixels average many samples, so that samples are masked instead of whole pixels.
        let isAveraged: Bool
        let samples: SampleMask
        /// One byte for each pixel of the window, which is 1 if it is masked.
        let plane: UnsafeMutablePointer<UInt8>
        /// The class of each pixel. Rows are `stride` bytes apart.
        let classes: UnsafeMutablePointer<UInt8>
        let stride: Int
    }
}

/// Builds cloud masks from a scene's classification band (Grid.md, Cloud masks). It is not thread-safe, and
/// each call overwrites the previous masks.
struct BlockMasks {
    private let rules: RenderRules
    private let grid: Grid
    private let sampler: BandSampler
    /// The masking rule of each scene choice.
    private let masks: [CloudMask?]

    init(_ plan: MosaicPlan, of choices: SceneChoices, sampler: BandSampler) {
        let rules = plan.rules
        self.rules = rules
        grid = plan.grid
        self.sampler = sampler
        masks = choices.all.map {
            Set($0.bands).isSubset(of: rules.maskBands ?? [])
                ? nil : CloudMask(rules.mask, canMaskSnow: $0.canMaskSnow)
        }
    }

    /// The pixels whose classes decide the mask of a window.
    func reach(of window: PixelWindow) -> PixelWindow {
        window.padded(by: Int(rules.maskBuffer.rounded(.up)))
    }

    /// Returns the choices for which the window is not completely masked.
    func visible(_ choices: [Int], in window: PixelWindow, of classification: Band) throws -> [Int] {
        let classes = sampler.scratch.uint8s(.plane(3), atLeast: window.count)
        let hidden = sampler.scratch.uint8s(.plane(4), atLeast: window.count)
        try sampler.sampleClasses(classification, window, into: classes)
        return choices.filter { choice in
            guard let table = masks[choice]?.table else { return true }
            arb_mask_classes(classes, table, hidden, window.count)
            return arb_any_open(nil, hidden, nil, nil, window.count) != 0
        }
    }

    /// Groups the choices by their mask. `reach` is the mask buffer in pixels of the classification, and
    /// `averaged` has the choices whose pixels each span several pixels of the mask.
    func groups(of choices: [Int], _ scene: Scene, _ window: PixelWindow, reach: Double, averaged: Set<Int>)
        -> [MaskGroup]
    {
        guard let classification = scene.classification, rules.mask != .none else {
            return [MaskGroup(choices: choices)]
        }
        do {
            return try groups(of: choices, classification, window, reach: reach, averaged: averaged)
        } catch {
            return [MaskGroup(choices: choices, problem: RasterError(error))]
        }
    }

    private func groups(
        of choices: [Int], _ classification: Band, _ window: PixelWindow, reach: Double, averaged: Set<Int>
    ) throws -> [MaskGroup] {
        let widened = self.reach(of: window)
        let halo = window.x - widened.x
        let classes = sampler.scratch.uint8s(.plane(3), atLeast: widened.count)
        try sampler.sampleClasses(classification, widened, into: classes)
        var groups: [MaskGroup] = []
        for choice in choices {
            guard let table = masks[choice]?.table else { continue }
            let isAveraged = averaged.contains(choice)
            if let same = groups.firstIndex(where: {
                $0.mask?.table == table && $0.mask?.isAveraged == isAveraged
            }) {
                groups[same].choices.append(choice)
                continue
            }
            let plane = sampler.scratch.uint8s(.plane(4 + groups.count), atLeast: window.count)
            let isPreview = rules.previewScale != nil
            let samples = SampleMask(classification, table: table, reach: reach, masksMixed: !isPreview)
            if isAveraged {
                plane.update(repeating: 0, count: window.count)
            } else if halo == 0 {
                arb_mask_classes(classes, table, plane, window.count)
            } else if isPreview {
                // The buffer may be narrower than a pixel, so it grows on the mask's own grid.
                try samples.mark(plane, window, of: grid, from: sampler.reader, scratch: sampler.scratch)
            } else {
                grow(classes, table, widened, window, into: plane)
            }
            let mask = MaskGroup.Mask(
                table: table, isAveraged: isAveraged, samples: samples, plane: plane,
                classes: classes + halo * widened.width + halo,
                stride: widened.width)
            groups.append(MaskGroup(choices: [choice], mask: mask))
        }
        let unmasked = choices.filter { masks[$0] == nil }
        return unmasked.isEmpty ? groups : groups + [MaskGroup(choices: unmasked)]
    }

    private func grow(
        _ classes: UnsafeMutablePointer<UInt8>, _ table: [UInt8], _ widened: PixelWindow,
        _ window: PixelWindow,
        into plane: UnsafeMutablePointer<UInt8>
    ) {
        let hidden = SampleMask.grown(classes, widened, table, by: rules.maskBuffer)
        let halo = window.x - widened.x
        for row in 0..<window.height {
            for column in 0..<window.width {
                plane[row * window.width + column] = hidden[(row + halo) * widened.width + column + halo]
            }
        }
    }
}
