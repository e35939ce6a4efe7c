import CKernels
import Mosaic

/// Choices for which the same classes of a scene are hidden.
struct MaskGroup {
    var choices: [Int]
    /// nil: nothing is hidden.
    var mask: Mask?
    /// Why the scene's classification could not be read, for those that need it.
    var problem: RasterError?

    struct Mask {
        let table: [UInt8]
        /// Whether pixels are means of many samples, so that the class at their centre hides nothing.
        let isAveraged: Bool
        let samples: HiddenSamples
        /// The window's pixels: 1 where they are hidden.
        let plane: UnsafeMutablePointer<UInt8>
        /// Their classes; rows are `stride` bytes apart.
        let classes: UnsafeMutablePointer<UInt8>
        let stride: Int
    }
}

/// Makes the masks of a plan's choices from a scene's classification (Clouds.md). One thread's; its planes
/// last until its next call.
struct BlockMasks {
    private let rules: RenderRules
    private let sampler: BandSampler
    /// For each choice.
    private let masks: [CloudMask?]

    init(_ rules: RenderRules, of choices: SceneChoices, sampler: BandSampler) {
        (self.rules, self.sampler) = (rules, sampler)
        masks = choices.all.map {
            Set($0.bands).isSubset(of: rules.maskBands ?? [])
                ? nil : CloudMask(rules.mask, canMaskSnow: $0.canMaskSnow)
        }
    }

    /// The pixels whose classes decide the mask of a window.
    func reach(of window: PixelWindow) -> PixelWindow {
        window.widened(by: Int(rules.maskBuffer.rounded(.up)))
    }

    /// Of some choices those for which a classification does not hide the whole window.
    func visible(_ choices: [Int], in window: PixelWindow, of classification: Band) throws -> [Int] {
        let classes = sampler.scratch.octets(.plane(3), atLeast: window.count)
        let hidden = sampler.scratch.octets(.plane(4), atLeast: window.count)
        try sampler.sampleClasses(classification, window, into: classes)
        return choices.filter { choice in
            guard let table = masks[choice]?.table else { return true }
            arb_mask_classes(classes, table, hidden, window.count)
            return arb_any_open(nil, hidden, nil, nil, window.count) != 0
        }
    }

    /// - Parameter reach: the mask buffer in pixels of the classification.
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
        let wide = self.reach(of: window)
        let halo = window.x - wide.x
        let classes = sampler.scratch.octets(.plane(3), atLeast: wide.count)
        try sampler.sampleClasses(classification, wide, into: classes)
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
            let plane = sampler.scratch.octets(.plane(4 + groups.count), atLeast: window.count)
            if isAveraged {
                plane.update(repeating: 0, count: window.count)
            } else if halo == 0 {
                arb_mask_classes(classes, table, plane, window.count)
            } else {
                grow(classes, table, wide, window, into: plane)
            }
            let samples = HiddenSamples(classification, table: table, reach: reach)
            let mask = MaskGroup.Mask(
                table: table, isAveraged: isAveraged, samples: samples, plane: plane,
                classes: classes + halo * wide.width + halo,
                stride: wide.width)
            groups.append(MaskGroup(choices: [choice], mask: mask))
        }
        let unmasked = choices.filter { masks[$0] == nil }
        return unmasked.isEmpty ? groups : groups + [MaskGroup(choices: unmasked)]
    }

    private func grow(
        _ classes: UnsafeMutablePointer<UInt8>, _ table: [UInt8], _ wide: PixelWindow, _ window: PixelWindow,
        into plane: UnsafeMutablePointer<UInt8>
    ) {
        let hidden = HiddenSamples.grown(classes, wide, table, by: rules.maskBuffer)
        let halo = window.x - wide.x
        for row in 0..<window.height {
            for column in 0..<window.width {
                plane[row * window.width + column] = hidden[(row + halo) * wide.width + column + halo]
            }
        }
    }
}
